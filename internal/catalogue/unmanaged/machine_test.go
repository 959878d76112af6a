package unmanaged_test

import (
	"context"
	"encoding/json"
	"errors"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
	"github.com/strongroom/strongroom/internal/catalogue/host/nft"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/catalogue/unmanaged"
)

var errDenied = errors.New("permission denied")

const (
	pid   = 700
	group = "/system.slice/vault.service"
)

// machine is a host with a server, of which tests change parts before it is put together.
type machine struct {
	*hosttest.Host
	process  host.Process
	unit     map[string]string // properties of vault.service
	listener host.TLSListener
	others   []host.ProcessSummary
	config   string
	firewall string // name of a recorded ruleset
	api      error  // of queries to the server; nil if they succeed
}

const hardenedConfig = `ui = true
api_addr = "https://vault.example.net:8200"
disable_mlock = true
deny_slash_in_templated_paths = true

storage "raft" {
  path = "/opt/vault/data"
}

listener "tcp" {
  address       = "0.0.0.0:8200"
  tls_cert_file = "/opt/vault/tls/tls.crt"
  tls_key_file  = "/opt/vault/tls/tls.key"
}
`

// hardened is a host that meets the guide wherever a host can show it without a token.
func hardened() *machine {
	now := time.Date(2026, 12, 20, 12, 0, 0, 0, time.UTC)
	h := hosttest.New().
		File("/etc/passwd", "root:x:0:0:root:/root:/bin/bash\nvault:x:998:998::/opt/vault:/bin/false\nadmin:x:1000:1000::/home/admin:/bin/bash\n").
		File("/etc/group", "root:x:0:\nvault:x:998:\n").
		Directory("/root", 0o700).Directory("/home/admin", 0o700).
		Special("/usr/bin/apt-get", 0o755).Special("/usr/sbin/nft", 0o755).Special("/usr/sbin/logrotate", 0o755).
		File("/usr/bin/vault", "").Chmod("/usr/bin/vault", 0o755).
		Directory("/etc/vault.d", 0o750).Chown("/etc/vault.d", 0, 998).
		Directory("/opt/vault/data", 0o700).Chown("/opt/vault/data", 998, 998).
		File("/opt/vault/tls/tls.crt", "").File("/opt/vault/tls/tls.key", "").Chmod("/opt/vault/tls/tls.key", 0o640).Chown("/opt/vault/tls/tls.key", 0, 998).
		File("/proc/sys/kernel/core_pattern", "core\n").File("/proc/sys/fs/suid_dumpable", "0\n").File("/sys/kernel/kexec_crash_loaded", "0\n").
		File("/sys/kernel/security/lsm", "lockdown,capability,yama,apparmor").File("/proc/700/attr/current", "vault (enforce)\n").
		SetLinks(link("eth0", "192.0.2.2/0", "2001:db8::2/64")).
		Directory("/sys/class/net/eth0", 0o755).Directory("/sys/class/net/lo", 0o755).
		Symlink("/proc/700/cwd", "/").Directory("/proc/700/fd", 0o500).
		File("/etc/rsyslog.conf", "*.* @@logs.example.com:6514\n").
		SetSwaps().SetClock(host.Clock{Synchronised: true}).
		SetMounts(host.Mount{Point: "/", Source: "/dev/vda1"}, host.Mount{Point: "/opt/vault/data", Source: "/dev/vdb"}).
		SetListeners(host.Listener{Protocol: "tcp", Address: "::", Port: 8200, UID: 998}).
		SetExecutable(pid, host.Executable{Path: "/usr/bin/vault", OnDisk: true}, "").
		SetUnits()
	for _, name := range []string{"openbao.service", "ssh.service", "sshd.service", "ssh.socket", "sshd.socket", "kdump.service", "kdump-tools.service", "apport.service", "abrt-ccpp.service",
		"chrony.service", "chronyd.service", "ntpsec.service", "ntpd.service", "systemd-timesyncd.service"} {
		h.SetNoUnit(name)
	}
	return &machine{
		Host: h, config: hardenedConfig, firewall: "closed", api: host.ErrNoToken,
		process: host.Process{
			PID: pid, Name: "vault", UIDs: [4]uint64{998, 998, 998, 998}, GIDs: [4]uint64{998, 998, 998, 998}, VmSizeKB: 1 << 20, ControlGroup: group, Dumpable: true, NoNewPrivs: true,
			Limits:    map[string]host.Limit{"Max core file size": {}, "Max open files": {Soft: 65536, Hard: 65536}},
			Arguments: []string{"/usr/bin/vault", "server", "-config=/etc/vault.d/vault.hcl"},
		},
		unit: map[string]string{
			"MainPID":       "700",
			"ExecStart":     `[["/usr/bin/vault",["/usr/bin/vault","server","-config=/etc/vault.d/vault.hcl"],false]]`,
			"ProtectSystem": "full", "ProtectHome": "read-only", "PrivateTmp": "yes", "PrivateDevices": "yes", "NoNewPrivileges": "yes", "EnvironmentFiles": "[]",
		},
		listener: host.TLSListener{
			Checked:     now,
			Versions:    []host.TLSVersion{{Version: "1.0"}, {Version: "1.1"}, {Version: "1.2", Accepted: true}, {Version: "1.3", Accepted: true}},
			Certificate: &host.Certificate{DNSNames: []string{"vault.example.net"}, NotBefore: now.Add(-time.Hour), NotAfter: now.AddDate(0, 3, 0), KeyType: "ECDSA", KeyBits: 256, Signature: "ECDSA-SHA256"},
			Health:      host.Health{Status: 200, HSTS: "max-age=31536000", Version: "2.2.0"},
		},
		others: []host.ProcessSummary{
			{PID: 1, Name: "systemd", ControlGroup: "/init.scope"},
			{PID: 300, Parent: 1, Name: "systemd-journal", ControlGroup: "/system.slice/systemd-journald.service"},
			{PID: 400, Parent: 1, Name: "rsyslogd", ControlGroup: "/system.slice/rsyslog.service"},
		},
	}
}

// host puts the machine together.
func (m *machine) host(t *testing.T) *hosttest.Host {
	t.Helper()
	processes := m.others
	if m.process.PID != 0 {
		m.SetProcess(m.process)
		if m.process.Name == "bao" {
			m.SetExecutable(m.process.PID, host.Executable{Path: "/usr/bin/bao", OnDisk: true}, "")
		}
		processes = append(processes, host.ProcessSummary{PID: m.process.PID, Parent: 1, Name: m.process.Name, UID: m.process.UIDs[1], ControlGroup: m.process.ControlGroup})
	}
	active := map[bool]string{true: "active", false: "inactive"}[m.process.PID != 0 && m.process.ControlGroup == group]
	if m.unit == nil {
		m.SetNoUnit("vault.service")
	} else {
		m.SetUnit(host.Unit{Name: "vault.service", ActiveState: active, Properties: m.unit})
	}
	if m.api != nil {
		m.FailFact("AuditDevices", m.api).FailFact("Tokens", m.api).FailFact("AuthMethods", m.api)
	}
	if m.config != "" {
		m.File("/etc/vault.d/vault.hcl", m.config).Chown("/etc/vault.d/vault.hcl", 0, 998).Chmod("/etc/vault.d/vault.hcl", 0o640)
	}
	return m.SetProcesses(processes...).SetTLSListener("127.0.0.1:8200", m.listener).SetRuleset(ruleset(t, m.firewall))
}

// ruleset reads a recorded firewall of package nft; "closed" drops all connections, in and out.
func ruleset(t *testing.T, name string) nft.Ruleset {
	t.Helper()
	if name == "closed" {
		return nft.Ruleset{Tables: []nft.Table{{Family: "inet", Name: "filter", Chains: []nft.Chain{
			{Name: "input", Type: "filter", Hook: "input", Policy: "drop"}, {Name: "output", Type: "filter", Hook: "output", Policy: "drop"},
		}}}}
	}
	content, err := os.ReadFile(filepath.Join("..", "host", "nft", "testdata", "firewalls", name+".json"))
	if err != nil {
		t.Fatal(err)
	}
	var recorded struct {
		Ruleset nft.Ruleset `json:"ruleset"`
	}
	if err := json.Unmarshal(content, &recorded); err != nil {
		t.Fatal(err)
	}
	return recorded.Ruleset
}

// controls lists the controls of a host that Strongroom did not make.
func controls(t *testing.T) map[string]control.Control {
	t.Helper()
	guide, err := hardening.Guide()
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]control.Control{}
	for _, c := range unmanaged.Baseline(guide).Controls {
		out[c.ID] = c
	}
	return out
}

// verify checks one control. Each fix must be a valid shell script.
func verify(t *testing.T, c control.Control, h host.Host) []control.Observation {
	t.Helper()
	var out []control.Observation
	for _, r := range c.Resources {
		out = append(out, r.Verify(context.Background(), h, control.StageRun)...)
	}
	for _, o := range out {
		if o.Outcome == control.Fail && o.Fix == "" {
			t.Errorf("%s: no fix for %s: %s", c.ID, o.Source, o.Got)
		}
		if strings.Contains(o.Fix, "<<") {
			t.Errorf("%s: a here-document does not end where a report indents it:\n%s", c.ID, o.Fix)
		}
		shell := exec.Command("sh", "-n")
		shell.Stdin = strings.NewReader(o.Fix)
		if message, err := shell.CombinedOutput(); err != nil {
			t.Errorf("%s: %v: %s\n%s", c.ID, err, message, o.Fix)
		}
	}
	return out
}

// text joins what the observations of a check say.
func text(all []control.Observation) string {
	var b strings.Builder
	for _, o := range all {
		b.WriteString(o.Outcome.String() + " " + o.Source + ": got " + o.Got + ", want " + o.Want)
		if o.Err != nil {
			b.WriteString(": " + hints.Render(o.Err))
		}
		b.WriteString("\n" + o.Fix + "\n")
	}
	return b.String()
}

// link has a route to the network of each of its addresses.
func link(name string, addresses ...string) netconf.Link {
	l := netconf.Link{Name: name}
	for _, text := range addresses {
		address := netip.MustParsePrefix(text)
		l.Addresses = append(l.Addresses, address)
		l.Routes = append(l.Routes, netconf.LinkRoute{To: address.Masked()})
	}
	return l
}
