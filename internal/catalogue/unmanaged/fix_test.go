package unmanaged_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// The commands that change the configuration make the check pass, whatever the file looks like, also when run twice.
func TestFixesOfTheConfiguration(t *testing.T) {
	for _, c := range []change{
		{check: "vault-templates-strict", name: "not set", make: configured("deny_slash_in_templated_paths = true\n", "")},
		{check: "vault-templates-strict", name: "no newline at the end", make: func(m *machine) {
			m.config = strings.TrimSpace(strings.Replace(m.config, "deny_slash_in_templated_paths = true\n", "", 1))
		}},
		{check: "vault-templates-strict", name: "false", make: configured("paths = true", "paths=false # for now")},
		{check: "vault-leases-bounded", name: "a year", make: configured("ui = true", "ui = true\n\tmax_lease_ttl  =  \"8760h\"")},
		{check: "memory-lock-decided", name: "false", make: configured("disable_mlock = true", "disable_mlock = false")},
		{check: "tls-plaintext-refused", name: "plain address", make: configured("https://vault", "http://vault")},
	} {
		t.Run(c.check+"/"+c.name, func(t *testing.T) {
			m := hardened()
			c.make(m)
			fix := ""
			for _, o := range verify(t, controls(t)[c.check], m.host(t)) {
				if o.Outcome == control.Fail {
					fix = o.Fix
				}
			}
			if fix == "" {
				t.Fatal("the check does not fail")
			}
			file := filepath.Join(t.TempDir(), "vault.hcl")
			if err := os.WriteFile(file, []byte(m.config), 0o600); err != nil {
				t.Fatal(err)
			}
			script := "systemctl() { :; }\n" + strings.ReplaceAll(fix+"\n"+fix, "/etc/vault.d/vault.hcl", file)
			if out, err := exec.Command("sh", "-eu", "-c", script).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s\n%s", err, out, fix)
			}
			changed, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			m.config = string(changed)
			if found := verify(t, controls(t)[c.check], m.host(t)); control.Worst(found) != control.Pass {
				t.Errorf("still not met after\n%s\nwith\n%s\n%s", fix, changed, text(found))
			}
		})
	}
}

// The server's account can choose names of files. In a fix they are words of a command, or part of a comment.
func TestFixesQuoteNames(t *testing.T) {
	const (
		hostile = "x'; reboot #\nreboot\nEOF\nreboot $(reboot)"
		word    = `x'"'"'; reboot #?reboot?EOF?reboot $(reboot)`
		inHCL   = `x'; reboot #\nreboot\nEOF\nreboot $(reboot)`
	)
	storedIn := func(dir string) func(*machine) {
		return func(m *machine) {
			m.config = strings.ReplaceAll(m.config, "/opt/vault/data", dir+inHCL)
			m.Directory(dir+hostile, 0o755)
		}
	}
	for check, change := range map[string]func(*machine){
		"plugin-directory-protected": both(configured("ui = true", `plugin_directory = "/opt/plugins"`), func(m *machine) {
			m.File("/opt/plugins/"+hostile, "").Chown("/opt/plugins/"+hostile, 998, 998)
		}),
		"logs-shipped":              keepsLog("/var/log/" + hostile),
		"storage-closed":            storedIn("/opt/"),
		"data-partitions-own":       both(storedIn("/opt/"), func(m *machine) { m.SetMounts(host.Mount{Point: "/", Source: "/dev/vda1"}) }),
		"vault-service-account":     both(storedIn("/opt/"), asRoot),
		"vault-privileges-confined": both(storedIn("/home/"), unset("ProtectHome")),
		"tls-certificate-valid": func(m *machine) {
			m.listener.Certificate.DNSNames = nil
			m.config = strings.ReplaceAll(m.config, "/opt/vault/tls/tls.", "/"+inHCL)
		},
	} {
		m := hardened()
		change(m)
		fix := ""
		for _, o := range verify(t, controls(t)[check], m.host(t)) {
			fix += o.Fix + "\n"
		}
		if !strings.Contains(fix, "reboot") {
			t.Errorf("%s: the name is not in the fix:\n%s", check, fix)
		}
		for line := range strings.Lines(fix) {
			if !strings.HasPrefix(line, "#") && strings.Contains(strings.ReplaceAll(line, word, ""), "reboot") {
				t.Errorf("%s: a part of the name is a command: %s", check, line)
			}
		}
	}
}
