package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/node/validate"
)

const checkedNode = `cluster { name = "prod" }
api_addr     = "https://vault-1.example.net:8200"
cluster_addr = "https://{{ GetPrivateIP }}:8201"
firewall {
  api_clients   = ["10.0.0.0/8"]
  cluster_peers = ["10.1.2.0/24"]
  log_receivers = ["10.1.3.4"]
}
`

func writeTemporary(t *testing.T, name, content string) string {
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// manifestWith writes the manifest of an image with the default parameters, after change has edited them.
func manifestWith(t *testing.T, change func(parameters map[string]string)) string {
	var baseline struct {
		Profile struct{ Parameters map[string]string }
	}
	_, out, _ := cli("controls", "--format", "json")
	if err := json.Unmarshal([]byte(out), &baseline); err != nil {
		t.Fatal(err)
	}
	change(baseline.Profile.Parameters)
	manifest, _ := json.Marshal(map[string]any{
		"schema": image.ManifestSchema, "root_hash": "ab", "profile": "vault/vm", "parameters": baseline.Profile.Parameters,
		"feature_level": feature.Current,
	})
	return filepath.Dir(writeTemporary(t, image.ManifestName, string(manifest)))
}

func TestNodeCheck(t *testing.T) {
	const lease, logs = "server {\n  max_lease_ttl = \"768h\"\n}\n", "logs {\n  receiver = \"https://10.1.3.4:19532\"\n}\n"
	plain := manifestWith(t, func(map[string]string) {})
	long := manifestWith(t, func(p map[string]string) { p["max_lease_ttl"] = "768h" })
	edited := func(from, to string) string { return strings.Replace(checkedNode, from, to, 1) }
	for name, c := range map[string]struct {
		content, flags string
		code           int
		stdout, stderr string
	}{
		"a valid file":        {checkedNode + "server {\n  ui = true\n}\n", "", 0, "ui = true", "credential:strongroom.tls.key"},
		"saved on Windows":    {"\ufeff" + strings.ReplaceAll(checkedNode, "\n", "\r\n"), "", 0, `storage "raft"`, "is valid"},
		"OpenBao":             {checkedNode, "--profile openbao/vm", 0, `audit "file"`, "is valid"},
		"a misspelt key":      {edited("api_clients", "api_client"), "", 1, "", "node.hcl:5: "},
		"a misspelt function": {edited("PrivateIP", "PrivateIp"), "", 1, "", `node.hcl:3: cluster_addr: function "GetPrivateIp"`},
		"a template's port":   {edited(":8201", ":8200"), "", 1, "", "node.hcl:3: cluster_addr: "},
		"an IPv6 template":    {edited("{{ GetPrivateIP }}", "[{{ GetPrivateIP }}]"), "", 0, "[{{", "is valid"},
		"an unsafe setting":   {checkedNode + "server {\n  raw_storage_endpoint = true\n}\n", "", 1, "", "node.hcl:10: "},
		"an unknown setting":  {checkedNode + "server {\n  colour = true\n}\n", "", 1, "", "node.hcl:10: "},
		"cloud-init":          {"#cloud-config\n", "", 1, "", "cloud-init"},
		"many mistakes":       {checkedNode + "a=1\nb=1\nc=1\nd=1\ne=1\nf=1\ng=1\nh=1\ni=1\nj=1\n", "", 1, "", "node.hcl:18: "},

		"a bound without an image": {checkedNode + lease, "", 0, `max_lease_ttl = "768h"`, "node.hcl:10: notice: "},
		"a bound of the image":     {checkedNode + lease, "--image " + plain, 1, "", "node.hcl:10: "},
		"within the image's bound": {checkedNode + lease, "--image " + long, 0, `max_lease_ttl = "768h"`, "is valid"},
		"a bound of --set":         {checkedNode + lease, "--set max_lease_ttl=48h", 1, "", "node.hcl:10: "},
		"logs without an image":    {checkedNode + logs, "", 0, "listener", "notice: "},
		"logs that are not baked":  {checkedNode + logs, "--image " + plain, 1, "", "without log shipping"},
		"an image and parameters":  {checkedNode, "--set a=b --image " + plain, 64, "", "--image already"},
	} {
		code, out, errs := cli(append([]string{"node", "check", writeTemporary(t, "node.hcl", c.content)}, strings.Fields(c.flags)...)...)
		out = strings.Join(strings.Fields(out), " ")
		if code != c.code || !strings.Contains(out, c.stdout) || (out == "") != (c.stdout == "") || !strings.Contains(errs, c.stderr) {
			t.Errorf("%s: exit status %d\n%s\n%s", name, code, out, errs)
		}
	}
}

func TestNodeCheckReportsEveryFileAsJSON(t *testing.T) {
	code, out, _ := cli("node", "check", "--format", "json", filepath.Join(t.TempDir(), "missing.hcl"),
		writeTemporary(t, "wrong.hcl", checkedNode+"colour = 1\n"), writeTemporary(t, "node.hcl", checkedNode))
	var document struct{ Files []validate.Result }
	if err := json.Unmarshal([]byte(out), &document); err != nil || code != 1 || len(document.Files) != 3 {
		t.Fatalf("exit status %d, %v\n%s", code, err, out)
	}
	missing, wrong, right := document.Files[0], document.Files[1], document.Files[2]
	if missing.Valid || wrong.Valid || wrong.Mistakes[0].Line != 9 || !right.Valid || right.ServerConfig == "" {
		t.Errorf("got %s", out)
	}
}

func TestSeedAndRolloutRefuseWhatANodeWould(t *testing.T) {
	encrypted := manifestWith(t, func(p map[string]string) { p["data_encryption"] = "tpm" })
	config, seed := writeTemporary(t, "node.hcl", checkedNode), filepath.Join(t.TempDir(), "seed.iso")
	for _, command := range [][]string{
		{"node", "seed", config, "--image", encrypted, "--output", seed},
		{"rollout", encrypted, "--node-config", config},
	} {
		if code, _, errs := cli(command...); code != 1 || !strings.Contains(errs, "no recovery block") {
			t.Errorf("%v: exit status %d\n%s", command, code, errs)
		}
	}
}
