package revision

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// machines is a provider with the node.hcl of the machines a, b and so on.
type machines struct {
	clusterdir.Provider
	configs []string
}

func (m machines) ForComparison() (*inventory.Inventory, error) {
	inv := &inventory.Inventory{}
	for i, config := range m.configs {
		inv.Machines = append(inv.Machines, inventory.Machine{Name: string(rune('a' + i)), NodeHCL: []byte(config)})
	}
	return inv, nil
}

func read(t *testing.T, files map[string]string, configs ...string) Copy {
	dir := clusterdir.Directory(t.TempDir())
	for name, content := range files {
		must.NoError(t, os.MkdirAll(filepath.Dir(dir.Path(name)), 0o755))
		must.NoError(t, os.WriteFile(dir.Path(name), []byte(content), 0o644))
	}
	return must.Get(Read(&clusterdir.Run{Dir: dir, Provider: machines{configs: configs}}, true))
}

func requireText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in:\n%s", part, text)
		}
	}
}

func TestChangesNameEachSettingOnceForAllMachines(t *testing.T) {
	const old = "firewall { egress = [\"db:1\"] }\nsnapshot { every = \"6h\" }\n"
	const next = "# a comment\r\nsnapshot {\r\n  every   = \"1h\" // another\r\n}\r\nfirewall { egress = [\n\"db:2\",\n\"db:1\",\n] }\n"
	before := read(t, map[string]string{"image/a.pkr.hcl": `source "x" "y" { parameters = { a = 1 } }`}, old, old)
	after := read(t, map[string]string{"image/a.pkr.hcl": `source "x" "y" { parameters = { a = 1, b = file("c") } }`, "image/a~": ""},
		next, next+`server { "ui" = true }`)
	const want = `  a/node.hcl, b/node.hcl
    + firewall.egress[] = "db:2"
    - snapshot.every = "6h"
    + snapshot.every = "1h"
  b/node.hcl
    + server.ui = true
  image/a.pkr.hcl
    + source.x.y.parameters.b = file("c")
`
	if got := after.Settings.Since(before.Settings).String(); got != want {
		t.Errorf("got\n%s", got)
	}
}

func TestChangedSecretIsNoticedAndNeitherShownNorStored(t *testing.T) {
	for _, source := range []string{
		`provider "aws" { secret_key = "VALUE" }`,
		`provider "x" { headers = { a = "VALUE" } }`,
		`variable "db_password" { default = "VALUE" }`,
		"variable \"x\" {\nsensitive = true\ndefault = [\"VALUE\"]\n}",
		`locals { apikey = "VALUE" }`,
		`mirror = "https://VALUE@mirror.test"`,
		`mirror = "https://mirror.test/?sig=VALUE"`,
		`environment_vars = ["API_TOKEN=VALUE"]`,
		`recipients = ["AGE-SECRET-KEY-VALUE"]`,
		`token = trimspace("VALUE")`,
		"module \"vault\" {\nextra_config = <<-EOT\nseal \"pkcs11\" { pin = \"VALUE\" }\nEOT\n}",
	} {
		with := func(secret string) Settings {
			return read(t, map[string]string{"main.tf": strings.Replace(source, "VALUE", secret, 1), "keys/admins/a.pub": secret,
				"a.tfvars": `x = ["hunter"]`, "image/a.auto.pkrvars.hcl": `license = "hunter"`}).Settings
		}
		settings := with("hunter222")
		requireText(t, settings.Since(with("hunter333")).String(), " = (sensitive)\n")
		for s := range settings.expand() {
			if strings.Contains(s.line, "hunter") {
				t.Errorf("%s is stored", s.line)
			}
		}
	}
}

func TestEveryRecipientIsShownInFull(t *testing.T) {
	key := must.Get(agekey.Generate()).Recipient().String()
	for _, config := range []string{
		`snapshot { recipients = ["KEY"] }`,
		`recovery { recipients = ["KEY"] }`,
		"bootstrap {\nshare \"secretary\" { age = \"KEY\" }\n}",
		"bootstrap {\nshare \"secretary\" { pgp = \"not age: KEY\" }\n}",
		"bootstrap {\nprovisioner { age = \"KEY\" }\n}",
		`locals { secret = "KEY" }`,
	} {
		requireText(t, read(t, nil, strings.Replace(config, "KEY", key, 1)).Recipients.String(), key)
	}
}

func TestOldCloudDirectoryShowsItsRecipients(t *testing.T) {
	run := &clusterdir.Run{Dir: clusterdir.Directory(surface.Directory(t, "cbeeee6f/directories/aws"))}
	first := must.Get(Read(run, true))
	requireText(t, first.Recipients.String(), `backup_recipients[] = "age1`, "key_holders.alice", "provisioner", "ca.pem = CN=", "operator-ca.crt = CN=")
	later := must.Get(Read(run, false))
	if !later.Settings.Equal(first.Settings) || strings.Contains(later.Recipients.String(), "provisioner") {
		t.Errorf("after the first start:\n%s%s", later.Settings.Since(first.Settings), later.Recipients)
	}
}

const sample = "a \"b\" {\n c = [1, { d = \"${e}\" }] # f\n g = <<X\nh\nX\n}\n"

func FuzzFlatten(f *testing.F) {
	for _, seed := range []string{sample, "a = ", "}{", `a = "`, "a = " + strings.Repeat("[", 99) + strings.Repeat("]", 99)} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(_ *testing.T, content []byte) {
		for _, a := range flatten(content) {
			a.line(nil)
		}
	})
}

func BenchmarkFlatten(b *testing.B) {
	content := []byte(strings.Repeat(sample, 500))
	for b.Loop() {
		flatten(content)
	}
}

func TestCloudShowsTheKeysThatUpPassesToTerraform(t *testing.T) {
	dir := clusterdir.Directory(surface.Directory(t, "cbeeee6f/directories/aws"))
	key := must.Get(agekey.Generate()).Recipient().String()
	for name, content := range map[string]string{
		"main.tf":                  "module \"vault\" {\nbackup_recipients = concat(var.up.backup_recipients, [\"further\"])\nkey_holders = var.up.key_holders\n}",
		clusterdir.BackupPublicKey: key,
		clusterdir.ThresholdFile:   "2",
	} {
		must.NoError(t, os.WriteFile(dir.Path(name), []byte(content), 0o644))
	}
	recipients := must.Get(Read(&clusterdir.Run{Dir: dir}, true)).Recipients
	requireText(t, recipients.String(), key, `backup_recipients[] = "further"`, "key_holders.alice = age1", "provisioner = age1")
}

func TestOldHistoryIsRewrittenWhole(t *testing.T) {
	surface.Stored(t, "a84684a9/up-history.json", Format, func(content []byte) ([]byte, error) {
		h, err := Format.Decode(content)
		if err != nil {
			return nil, err
		}
		return Format.Encode(h, content)
	})
}
