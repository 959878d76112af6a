package unmanaged_test

import (
	"io/fs"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

func withBlock(text string) func(*machine) { return configured("ui = true", "ui = true\n"+text) }

func hasOpen(file string) func(*machine) {
	return func(m *machine) { m.File(file, "").Symlink("/proc/700/fd/12", file) }
}

// auditsTo gives the cluster an audit device whose file this node does not have open.
func auditsTo(file string) func(*machine) {
	return both(withFile(file, ""), withDevices(host.AuditDevice{Path: "a/", Type: "file", Options: map[string]string{"file_path": file}}))
}

// withDevice are the signs that a server uses a device.
var withDevice = map[string]func(*machine){
	"a seal":              withBlock(`seal "pkcs11" { lib = "/usr/lib/libtpm2_pkcs11.so" }`),
	"managed keys":        withBlock(`kms_library "pkcs11" { library = "/usr/lib/opensc-pkcs11.so" }`),
	"a plugin that seals": withBlock(`seal "tpm" { key = "a" }`),
	"the environment":     func(m *machine) { m.process.Environment = []string{"VAULT_HSM_LIB"} },
	"an open device":      hasOpen("/dev/tpmrm0"),
	"a child's device": both(runs(701, pid, "helper", 998, group), func(m *machine) {
		m.Symlink("/proc/701/fd/5", "/dev/bus/usb/001/002")
	}),
	"DeviceAllow": func(m *machine) { m.unit["DeviceAllow"] = `[["/dev/tpmrm0","rw"]]` },
	"a group":     both(inGroup("tss:x:997:vault"), func(m *machine) { m.process.Groups = []uint64{997} }),
}

func TestNoFixTakesADeviceFromTheServer(t *testing.T) {
	for name, device := range withDevice {
		t.Run(name, func(t *testing.T) {
			expect(t, "vault-privileges-confined", []finding{
				{"sandbox", both(device, unset("PrivateDevices")), control.Fail, "# PrivateDevices=yes is possible when", "\nPrivateDevices"},
			})
			expect(t, "vault-service-account", []finding{
				{"root", both(device, asRoot), control.Fail, "# give the account access to", "\nUser="},
				{"capabilities", both(device, func(m *machine) { m.process.CapPermitted = 1 << 17 }),
					control.Fail, "# CapabilityBoundingSet=", "\nCapabilityBoundingSet="},
			})
		})
	}
}

func TestTheSandboxTakesNoFileFromTheServer(t *testing.T) {
	keeps := func(name, setting string, change func(*machine)) finding {
		return finding{name, both(unset(setting), change), control.Fail, "# " + setting + "=", "\n" + setting + "="}
	}
	expect(t, "vault-privileges-confined", []finding{
		{"nothing is in the way", both(unset("PrivateDevices"), unset("ProtectHome"), hasOpen("/dev/urandom")),
			control.Fail, "\nProtectHome=read-only\nPrivateDevices=yes", ""},
		keeps("the tokens of an HSM may be in a home", "ProtectHome", withDevice["a seal"]),
		keeps("a plugin may open a device later", "PrivateDevices", both(withBlock(`plugin_directory = "/opt/p"`), withFile("/opt/p/a", ""))),
		keeps("a device that belongs to the account", "PrivateDevices", func(m *machine) {
			m.Special("/dev/tpmrm0", fs.ModeDevice|fs.ModeCharDevice|0o660).Chown("/dev/tpmrm0", 0, 998)
		}),
		keeps("the group of a stopped server", "PrivateDevices", both(stoppedServer, func(m *machine) { m.unit["SupplementaryGroups"] = "tss" })),
		keeps("an open file", "ProtectHome", hasOpen("/home/admin/tokens.db")),
		keeps("the credentials of a cloud", "ProtectHome", both(withFile("/home/vault/.oci/config", ""), func(m *machine) {
			m.process.Variables = map[string]string{"HOME": "/home/vault"}
		})),
		keeps("a socket in a setting", "PrivateTmp",
			both(withBlock(`service_registration "consul" { address = "unix:///tmp/consul.sock" }`), withFile("/tmp/consul.sock", ""))),
		keeps("the socket of an audit device", "PrivateTmp", both(withFile("/tmp/audit.sock", ""),
			withDevices(host.AuditDevice{Path: "a/", Type: "socket", Options: map[string]string{"address": "/tmp/audit.sock"}}))),
		keeps("an audit log that only the active node opens", "ProtectSystem", auditsTo("/usr/local/vault/log/audit.log")),
		keeps("a capability that reads files", "NoNewPrivileges", func(m *machine) { m.process.CapPermitted = 1 << 2 }),
	})
}

func TestTheServerKeepsWhatItUsedAsRoot(t *testing.T) {
	expect(t, "vault-service-account", []finding{
		{"an audit log that only the active node opens", both(asRoot, auditsTo("/var/log/vault/audit.log")),
			control.Fail, "\nchown -R vault:vault /opt/vault/data /var/log/vault\n", ""},
		{"a socket", both(asRoot, withBlock(`service_registration "consul" { address = "unix:///run/consul.sock" }`),
			func(m *machine) { m.Special("/run/consul.sock", fs.ModeSocket|0o600) }),
			control.Fail, "# check that the account can use the socket /run/consul.sock", "\nUser="},
	})
}

func TestNoFixClosesAFileOfTheSystem(t *testing.T) {
	reads := func(file string) func(*machine) {
		return func(m *machine) {
			m.File(file, "https_proxy=http://proxy.example.net\n")
			m.unit["EnvironmentFiles"] = `[["` + file + `",false]]`
		}
	}
	expect(t, "secret-files-closed", []finding{
		{"the variables of all programs", reads("/etc/environment"), control.Fail, "# other programs may read /etc/environment", "\nchmod"},
		{"the proxy of all programs", reads("/etc/sysconfig/proxy"), control.Fail, "# other programs may read", "\nchmod"},
		{"the server's own variables", reads("/etc/default/vault"), control.Fail, "\nchmod o= /etc/default/vault", ""},
	})
}

// A server refuses every request while none of its audit devices works.
func TestNoFixMakesAClusterDependOnSyslog(t *testing.T) {
	hasSyslog := func(m *machine) { m.Special("/dev/log", fs.ModeSocket|0o666) }
	hasPeers := configured(`storage "raft" {`, `storage "raft" {`+"\n"+`retry_join { leader_api_addr = "https://b:8200" }`)
	const command = "\nvault audit enable syslog"
	expect(t, "api-audit-devices-two", []finding{
		{"after a file", both(hasSyslog, withDevices()), control.Fail, command, ""},
		{"the file has to wait", both(hasSyslog, withDevices(), withFile("/var/log/vault/other", "")),
			control.Fail, "# vault audit enable syslog", command},
		{"other nodes may have no syslog", both(hasSyslog, withDevices(), hasPeers), control.Fail, "# vault audit enable syslog", command},
	})
}

func TestNoFixWidensAccess(t *testing.T) {
	const dropIn = "/etc/systemd/system/vault.service.d/vault-privileges-confined"
	expect(t, "vault-privileges-confined", []finding{
		{"an earlier fix stays", both(unset("PrivateTmp"), withFile(dropIn+".conf", "[Service]\nProtectSystem=full\n")),
			control.Fail, "> " + dropIn + "_2.conf", "> " + dropIn + ".conf"},
		{"the same fix again", both(unset("PrivateTmp"), withFile(dropIn+".conf", "[Service]\nPrivateTmp=yes\n")),
			control.Fail, "> " + dropIn + ".conf", ""},
	})
	expect(t, "vault-service-account", []finding{
		{"the account's group has other members", both(asRoot, withFile("/etc/group", "vault:x:998:admin\n")),
			control.Fail, "chown -R vault /opt/vault/data", "vault:vault"},
		{"another program runs as the account", both(asRoot, runs(50, 1, "nginx", 998, "/system.slice/nginx.service")),
			control.Fail, "# run nginx as another account", "\nchown"},
	})
	expect(t, "vault-apparmor-confined", []finding{
		{"an enforced profile waits for a restart", both(withFile("/proc/700/attr/current", "unconfined\n"), func(m *machine) {
			m.SetAppArmor(host.AppArmorProfile{Name: "vault", Mode: "enforce"})
		}), control.Fail, "# the profile vault is loaded", "complain"},
	})
	expect(t, "clock-synchronised", []finding{
		{"chrony would open a port", both(withFile("/etc/chrony/conf.d/site.conf", "allow all\n"), func(m *machine) {
			m.SetClock(host.Clock{}).SetUnit(host.Unit{Name: "chrony.service", ActiveState: "inactive"})
		}), control.Fail, "# systemctl enable", "\nsystemctl"},
		{"ntpd would open a port", func(m *machine) {
			m.SetClock(host.Clock{}).SetUnit(host.Unit{Name: "ntpsec.service", ActiveState: "inactive"})
		}, control.Fail, "# systemctl enable", "\nsystemctl"},
	})
}

func TestNoFixShutsClientsOrPeopleOut(t *testing.T) {
	expect(t, "tls-plaintext-refused", []finding{
		{"clients use the listener without TLS", both(plaintext, inListener("tls_disable = true")), control.Fail, "# sed ", "\nsed "},
		{"api_addr names a load balancer", configured("https://vault.example.net:8200", "http://vault.example.net:80"),
			control.Fail, "# when the listener uses TLS", "sed "},
	})
	m := hardened()
	inGroup("sudo:x:27:admin")(m)
	m.process.UIDs, m.process.Groups = [4]uint64{1000, 1000, 1000, 1000}, []uint64{27}
	if fix := fixOf(t, "vault-service-account", m); !strings.Contains(fix, "# leave the account admin as it is") {
		t.Errorf("the fix takes sudo from a person:\n%s", fix)
	}
}
