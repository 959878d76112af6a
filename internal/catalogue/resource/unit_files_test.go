package resource_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/systemd"
)

const unitDir = "/usr/lib/systemd/system/"

// imageWith is an image in which vault.service has these settings, of which the last ones come from a drop-in.
func imageWith(settings, dropIn string) *hosttest.Host {
	return hosttest.New().AtRest().File(unitDir+"vault.service", "[Service]\nExecStart=/usr/bin/vault\n"+settings+"\n").
		File("/etc/systemd/system/vault.service.d/x.conf", "[Service]\n"+dropIn+"\n")
}

func TestUnitPropertyInAnImage(t *testing.T) {
	for _, c := range []struct {
		name, want       string
		settings, dropIn string
		same             bool
	}{
		{"ProtectSystem", "strict", "ProtectSystem=strict", "", true},
		{"ProtectSystem", "strict", "ProtectSystem=strict", "ProtectSystem=full", false},
		{"ProtectSystem", "strict", "ProtectSystem=strict", "ProtectSystem=", false}, // the default again
		{"ProtectSystem", "strict", "", "", false},
		{"NoNewPrivileges", "yes", "NoNewPrivileges=1", "", true},
		{"NoNewPrivileges", "yes", "NoNewPrivileges=yes", "NoNewPrivileges=off", false},
		{"ReadWritePaths", "/a /b", "ReadWritePaths=/b", "ReadWritePaths=/a", true},
		{"ReadWritePaths", "/a /b", "ReadWritePaths=/a /b", "ReadWritePaths=/usr", false},
		{"ReadWritePaths", "/a", "ReadWritePaths=/usr", "ReadWritePaths=\nReadWritePaths=/a", true},
		{"CapabilityBoundingSet", "", "CapabilityBoundingSet=", "", true},
		{"CapabilityBoundingSet", "", "CapabilityBoundingSet=", "CapabilityBoundingSet=CAP_SYS_ADMIN", false},
		{"CapabilityBoundingSet", "", "", "", false}, // all of them
		{"CapabilityBoundingSet", "CAP_IPC_LOCK", "CapabilityBoundingSet=CAP_IPC_LOCK CAP_CHOWN", "CapabilityBoundingSet=~CAP_CHOWN", true},
		{"SystemCallFilter", "~@privileged @resources", "SystemCallFilter=@system-service\nSystemCallFilter=~@privileged @resources", "", true},
		{"SystemCallFilter", "~@privileged @resources", "SystemCallFilter=~@privileged @resources", "SystemCallFilter=", false},
		{"SystemCallFilter", "~@privileged @resources", "SystemCallFilter=~@privileged @resources", "SystemCallFilter=setuid", false},
		{"SystemCallFilter", "@system-service", "SystemCallFilter=@system-service", "SystemCallFilter=~@mount", true},
		{"RestrictAddressFamilies", "AF_INET", "RestrictAddressFamilies=AF_INET", "RestrictAddressFamilies=AF_PACKET", false},
		{"TimeoutStopSec", "90", "TimeoutStopSec=1min 30s", "", true},
		{"MemoryMax", "2G", "MemoryMax=2048M", "", true},
		{"UMask", "0077", "UMask=77", "", true},
		{"LimitNOFILE", "1024:4096", "LimitNOFILE=1K:4K", "", true},
		{"Environment", "A=1 B=2", "Environment=A=1 B=2", "Environment=C=3", true}, // each adds variables
		{"Environment", "A=1 B=2", "Environment=A=1 B=2", "Environment=A=3", false},
		{"Environment", "A=1", "Environment=A=1", "Environment=", false},
		{"ExecStartPre", "/bin/a", "ExecStartPre=/bin/a", "ExecStartPre=/bin/b", true},
		{"LoadCredential", "a:/a", "LoadCredential=a:/a", "LoadCredential=b:/b", true},
		{"LoadCredential", "a:/a", "LoadCredential=b:/b", "", false},
	} {
		want := control.Fail
		if c.same {
			want = control.Pass
		}
		expectAt(t, unitProperty(c.name, c.want), imageWith(c.settings, c.dropIn), control.StageImage, want, "vault.service "+c.name)
	}
	p := unitProperty("ProtectSystem", "strict")
	expectAt(t, p, imageWith("ProtectSystem=strict", "ProtectSystem=full"), control.StageImage, control.Fail, "full (/etc/systemd/system/vault.service.d/x.conf:2)")
	expectAt(t, p, hosttest.New().AtRest(), control.StageImage, control.Fail, "unit not-found")
	expectAt(t, p, imageWith("", "").Symlink("/etc/systemd/system/vault.service", "/dev/null"), control.StageImage, control.Fail, "masked by /etc/systemd/system/vault.service")
	expectAt(t, p, imageWith("", "").FailFile("/etc/systemd/system", errDenied), control.StageImage, control.Unknown, "permission denied")
	// On a running node systemd is asked.
	if obs := p.Verify(t.Context(), hosttest.New().SetMounts(), control.StageImage); len(obs) != 0 {
		t.Errorf("%+v", obs)
	}
}

// A site writes settings as in a unit file; D-Bus has other names and units for some.
func TestUnitPropertyInSystemdsSpellings(t *testing.T) {
	for _, c := range []struct{ name, want, property, shown string }{
		{"MemoryMax", "2G", "MemoryMax", "2147483648"},
		{"MemoryMax", "1.5K", "MemoryMax", "1536"},
		{"MemoryMax", "infinity", "MemoryMax", "infinity"},
		{"LimitFSIZE", "1M", "LimitFSIZE", "1048576"},
		{"PrivateTmp", "Yes", "PrivateTmp", "yes"},
		{"PrivateTmp", "1", "PrivateTmp", "yes"},
		{"TimeoutStopSec", "90s", "TimeoutStopUSec", "90000000"},
		{"TimeoutStopSec", "1min 30", "TimeoutStopUSec", "90000000"},
		{"TimeoutStopSec", "0", "TimeoutStopUSec", "infinity"},
		{"RestartSec", "100ms", "RestartUSec", "100000"},
		{"CPUQuota", "20%", "CPUQuotaPerSecUSec", "200000"},
		{"KillSignal", "SIGINT", "KillSignal", "2"},
		{"FinalKillSignal", "SIGUSR1", "FinalKillSignal", "10"},
		{"TimerSlackNSec", "50", "TimerSlackNSec", "50"},
		{"TimerSlackNSec", "1ms", "TimerSlackNSec", "1000000"},
		{"LogLevelMax", "info", "LogLevelMax", "6"},
		{"Nice", "+5", "Nice", "5"},
		{"StateDirectoryMode", "750", "StateDirectoryMode", "0750"},
		{"RestrictNamespaces", "user mnt", "RestrictNamespaces", "mnt user"},
		{"WorkingDirectory", "/srv/", "WorkingDirectory", "/srv"},
		{"SyslogFacility", "local0", "SyslogFacility", "16"},
		{"IOSchedulingClass", "idle", "IOSchedulingClass", "3"},
		{"CPUWeight", "idle", "CPUWeight", "0"},
		{"LimitCPU", "1h", "LimitCPU", "3600"},
		{"IPAddressAllow", "localhost 10.0.0.1", "IPAddressAllow", "10.0.0.1/32 127.0.0.0/8 ::1/128"},
		{"Environment", `"HTTPS_PROXY=http://p:3128" 'A=b c'`, "Environment", "A=b c HTTPS_PROXY=http://p:3128"},
		{"EnvironmentFile", "-/etc/default/a", "EnvironmentFiles", `[["/etc/default/a",true]]`},
		{"LoadCredential", "a:/etc/a", "LoadCredential", `[["a","/etc/a"]]`},
		{"ExecStartPre", `-/bin/a "b c"`, "ExecStartPre", `[["/bin/x",["/bin/x"],false,0],["/bin/a",["/bin/a","b c"],true,0]]`},
	} {
		p := unitProperty(c.name, c.want)
		expect(t, p, showing(c.property, c.shown), control.Pass, "org.freedesktop.systemd1 vault.service "+c.property)
		expect(t, p, showing(c.property, c.shown+"0"), control.Fail, "want "+c.want)
	}
}

func TestUnitPropertySoftLimit(t *testing.T) {
	p := unitProperty("LimitNOFILE", "1K:4096")
	for soft, want := range map[string]control.Outcome{"1024": control.Pass, "4096": control.Fail} {
		expect(t, p, hosttest.New().SetUnit(host.Unit{Name: "vault.service", ActiveState: "active", Properties: map[string]string{"LimitNOFILE": "4096", "LimitNOFILESoft": soft}}), want, "got "+soft+":4096")
	}
}

// systemd shows these in a form that no unit file has.
func TestUnitPropertyLooksUpOpaqueSettingsInTheLoadedFiles(t *testing.T) {
	const ours, later = unitDir + "vault.service.d/50-x.conf", "/run/systemd/system/vault.service.d/override.conf"
	for _, c := range []struct{ name, want, harmless, undoing string }{
		{"TasksMax", "50%", "MemoryMax=1G", "TasksMax=60%"},
		{"ConditionPathExists", "/etc/x", "ConditionPathExists=/etc/y", "ConditionHost="},
		{"BindReadOnlyPaths", "/a:/b", "BindReadOnlyPaths=/c", "BindPaths="},
		{"DeviceAllow", "", "DeviceAllow=", "DeviceAllow=/dev/a"},
		{"Environment", "NAME=%H", "Environment=A=1", "Environment=NAME=a"},
		{"StandardOutput", "append:/var/log/a", "StandardError=null", "StandardOutput=null"},
		{"TimeoutSec", "90", "TimeoutSec=1min 30s", "TimeoutSec=5"},
	} {
		node := func(dropIns, override string) *hosttest.Host {
			return hosttest.New().SetMounts().File(unitDir+"vault.service", "[Service]\n").File(ours, "[Service]\n"+c.name+"="+c.want+"\n").File(later, "[Service]\n"+override+"\n").
				SetUnit(host.Unit{Name: "vault.service", Properties: map[string]string{"FragmentPath": unitDir + "vault.service", "DropInPaths": dropIns}})
		}
		p := unitProperty(c.name, c.want)
		expect(t, p, node(ours+" "+later, c.harmless), control.Pass, c.name)
		expect(t, p, node(ours+" "+later, c.undoing), control.Fail, c.name)
		expect(t, p, node("", ""), control.Fail, c.name) // systemd has not loaded the drop-in
		expect(t, p, node(ours, "").FailFile(ours, errDenied), control.Unknown, "permission denied")
		expect(t, p, node(ours, "").FailFact("Unit", errDenied), control.Unknown, "permission denied")
		expect(t, p, node(ours, "").SetNoUnit("vault.service"), control.Fail, "unit not-found")
	}
}

func TestMountsOfFstabAreLeftToTheGate(t *testing.T) {
	for _, r := range []control.Resource{
		&resource.UnitState{Name: "srv.mount", State: "active"},
		&resource.UnitProperty{Unit: "srv.mount", Name: "x", Section: "Mount", Properties: map[string]string{"LazyUnmount": "yes"}},
	} {
		if obs := r.Verify(t.Context(), hosttest.New().AtRest(), control.StageImage); len(obs) != 0 {
			t.Errorf("%s: %+v", r.Key(), obs)
		}
	}
}

func TestUnitStateInAnImage(t *testing.T) {
	at := func() *hosttest.Host { return hosttest.New().AtRest().File(unitDir+"a.service", "[Service]\n") }
	active, masked := &resource.UnitState{Name: "a.service", State: "active"}, &resource.UnitState{Name: "a.service", State: "masked"}
	expectAt(t, active, at(), control.StageImage, control.Pass, "unit loaded")
	expectAt(t, masked, at(), control.StageImage, control.Fail, "unit loaded from "+unitDir+"a.service")
	for _, h := range []*hosttest.Host{at().Symlink("/etc/systemd/system/a.service", "/dev/null"), hosttest.New().AtRest()} {
		expectAt(t, active, h, control.StageImage, control.Fail, "")
		expectAt(t, masked, h, control.StageImage, control.Pass, "")
	}
}

func TestUnitDefinition(t *testing.T) {
	const file, dropIn = unitDir + "a.service", unitDir + "a.service.d/50-x.conf"
	image := func() *hosttest.Host {
		return hosttest.New().AtRest().File(file, "[Service]\nExecStart=/bin/a b\n").File(dropIn, "[Service]\nNice=1\n")
	}
	sum := func(p string) string {
		digest, err := image().Digest(p)
		if err != nil {
			t.Fatal(err)
		}
		return digest
	}
	d := &resource.UnitDefinition{Unit: "a.service", Command: "/bin/a b", Files: map[string]string{file: sum(file), dropIn: sum(dropIn)}}
	expectAt(t, d, image(), control.StageImage, control.Pass, "got /bin/a b")
	expectAt(t, d, image().File(dropIn, "[Service]\nNice=2\n"), control.StageImage, control.Fail, dropIn+" has been changed")
	expectAt(t, d, image().Remove(dropIn), control.StageImage, control.Fail, dropIn+" is absent")
	expectAt(t, d, image().File("/etc/systemd/system/a.service.d/50-x.conf", "[Service]\n"), control.StageImage, control.Fail, dropIn+" is not in effect")
	expectAt(t, d, image().FailFile(dropIn, errDenied), control.StageImage, control.Unknown, "permission denied")

	d.Started = true
	expectAt(t, d, image(), control.StageImage, control.Pass, "")
	expectAt(t, d, image().File(unitDir+"default.target", "[Unit]\n"), control.StageImage, control.Fail, "no unit wants or requires it")
	expectAt(t, d, image().File(unitDir+"default.target", "[Unit]\nWants=a.service\n"), control.StageImage, control.Pass, "started at boot")
	if complete := (&resource.UnitDefinition{Unit: "a.service"}).Complete([]overlay.Fragment{overlay.Symlink(unitDir+"b.target.wants/a.service", "../a.service")}); !complete.(*resource.UnitDefinition).Started {
		t.Error("the link of the overlay is not required")
	}

	node := func(fragment, dropIns, command string) *hosttest.Host {
		return image().SetMounts().SetUnit(host.Unit{Name: "a.service", ActiveState: "active", Properties: map[string]string{"FragmentPath": fragment, "DropInPaths": dropIns, "ExecStart": command}})
	}
	const command = `[["/bin/a",["/bin/a","b"],false,0,0,0,0,0,0,0]]`
	expect(t, d, node(file, dropIn, command), control.Pass, "ExecStart")
	expect(t, d, node("/lib/systemd/system/a.service", dropIn, command), control.Pass, "DropInPaths") // Debian 12
	expect(t, d, node(file, dropIn, `[["/bin/true",["/bin/true"],false]]`), control.Fail, "got /bin/true")
	expect(t, d, node(file, dropIn, `[["/bin/true",["/bin/a", "b"],false]]`), control.Fail, "got /bin/true as /bin/a b")
	expect(t, d, node(file, "/run/systemd/system/a.service.d/override.conf "+dropIn, command), control.Fail, "got /run/systemd/system/a.service.d/override.conf")
	expect(t, d, node(file, "", command), control.Fail, dropIn+" is not in effect")
	expect(t, d, node(file, dropIn, "x"), control.Unknown, "unexpected value")
	expect(t, d, image().SetMounts().SetNoUnit("a.service"), control.Fail, "unit not-found")
	expect(t, d, image().SetMounts().FailFact("Unit", errDenied), control.Unknown, "permission denied")
}

// An upgrade of the package replaces the gate's unit on a host whose baseline is older.
func TestUnitDefinitionAcceptsTheUnitOfThisProgramsPackage(t *testing.T) {
	const file = unitDir + "hostcheck-gate.service"
	shipped, err := systemd.Files.ReadFile(file[1:])
	if err != nil {
		t.Fatal(err)
	}
	d := &resource.UnitDefinition{Unit: "hostcheck-gate.service", Command: "/usr/bin/hostcheck verify --stage boot --publish", Files: map[string]string{file: strings.Repeat("0", 64)}}
	expectAt(t, d, hosttest.New().AtRest().File(file, string(shipped)), control.StageImage, control.Pass, "as in the baseline")
	expectAt(t, d, hosttest.New().AtRest().File(file, string(shipped)+"[Unit]\nConditionPathExists=/x\n"), control.StageImage, control.Fail, "has been changed")
}

func TestProcessEnvironmentInAnImage(t *testing.T) {
	p := &resource.Process{Unit: "vault.service", Name: "x", NoEnvironment: []string{"VAULT_TOKEN", "GOTRACEBACK"}}
	expectAt(t, p, imageWith("Environment=VAULT_ADDR=x", ""), control.StageImage, control.Pass, "got none")
	expectAt(t, p, imageWith("", "EnvironmentFile=-/etc/default/vault").File("/etc/default/vault", "VAULT_TOKEN=x\n"), control.StageImage, control.Fail, "got VAULT_TOKEN (/etc/default/vault:1)")
	expectAt(t, p, imageWith("", "").File("/etc/systemd/system.conf.d/a.conf", "[Manager]\nDefaultEnvironment=GOTRACEBACK=crash\n"), control.StageImage, control.Fail, "got GOTRACEBACK (/etc/systemd/system.conf.d/a.conf:2)")
	expectAt(t, p, imageWith("", "").FailFile("/etc/systemd/system", errDenied), control.StageImage, control.Unknown, "permission denied")
}

func TestProcessOnlyEnvironment(t *testing.T) {
	p := &resource.Process{Unit: "vault.service", Name: "x", OnlyEnvironment: []string{"PATH", "LANG"}}
	expectAt(t, p, imageWith("Environment=LANG=C", ""), control.StageImage, control.Pass, "got none")
	expectAt(t, p, imageWith("", "Environment=VAULT_SEAL_TYPE=awskms BAO_UI=1"), control.StageImage, control.Fail, "got BAO_UI (")
	both := &resource.Process{Unit: "vault.service", Name: "x", OnlyEnvironment: []string{"PATH"}, NoEnvironment: []string{"PATH"}}
	if both.Validate() == nil {
		t.Error("a variable in both lists is accepted")
	}
}

func TestGenerators(t *testing.T) {
	g := &resource.Generators{Allow: []string{"systemd-*"}}
	const vendor, admin = "/usr/lib/systemd/system-generators/", "/etc/systemd/system-generators/"
	h := func() *hosttest.Host { return hosttest.New().File(vendor+"systemd-fstab-generator", "ELF") }
	expect(t, g, h(), control.Pass, "only allowed")
	expect(t, g, h().File(vendor+"mine", ""), control.Fail, "got "+vendor+"mine")
	expect(t, g, h().File(vendor+"mine", "").Symlink(admin+"mine", "/dev/null"), control.Pass, "")
	expect(t, g, h().File(admin+"systemd-fstab-generator", ""), control.Fail, "got "+admin+"systemd-fstab-generator")
	const environment = "/systemd/system-environment-generators/50-a"
	expect(t, g, h().File("/usr/lib"+environment, ""), control.Fail, "got /usr/lib"+environment)
	expect(t, g, h().File("/usr/lib"+environment, "").Symlink("/etc"+environment, "/dev/null"), control.Pass, "")
	expect(t, &resource.Generators{Allow: []string{"*"}}, h().File("/usr/lib"+environment, ""), control.Pass, "")
	expect(t, g, h().FailFile(vendor[:len(vendor)-1], errDenied), control.Unknown, "permission denied")
}
