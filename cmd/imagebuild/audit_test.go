package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// openBaoManifest writes the manifest of an image of OpenBao.
func openBaoManifest(t *testing.T) string {
	content := must.Get(os.ReadFile(filepath.Join(manifestWith(t, func(map[string]string) {}), image.ManifestName)))
	return writeTemporary(t, image.ManifestName, strings.Replace(string(content), "vault/vm", "openbao/vm", 1))
}

func TestCommandsReadTheAuditDevicesOfNodeHCL(t *testing.T) {
	manifest := openBaoManifest(t)
	changed := writeTemporary(t, "node.hcl", checkedNode+`audit "syslog" { facility = "LOCAL0" }`)
	for _, inPlace := range []bool{false, true} {
		f := rollout.Files{Image: manifest, NodeConfigs: []string{changed}, InPlace: inPlace}
		target, err := f.ReadTarget(func(string) {})
		if err != nil || len(target.Audit) != 1 || target.Audit[0]["syslog/"].Options["facility"] != "LOCAL0" {
			t.Errorf("in place %t: got %+v, %v", inPlace, target.Audit, err)
		}
		f.NodeConfigs = append(f.NodeConfigs, writeTemporary(t, "node.hcl", checkedNode))
		if _, err := f.ReadTarget(func(string) {}); !strings.Contains(fmt.Sprint(err), "syslog/ differently") {
			t.Errorf("in place %t, with two files: got %v", inPlace, err)
		}
	}
	f := rehearseFlags{image: manifest, nodeConfig: changed}
	if declared, err := f.declaredAudit(newSnapshotRehearseCommand()); declared["syslog/"].Options["facility"] != "LOCAL0" {
		t.Errorf("rehearse: got %+v, %v", declared, err)
	}
}

func TestNamesOfAuditDevices(t *testing.T) {
	manifest := openBaoManifest(t)
	for _, c := range []struct{ image, blocks, want string }{
		{manifest, `audit "file" { name = "disk/" }`, `audit "file" "disk" {`},
		{manifest, `audit "file" { name = "a.b" }`, "invalid name"},
		{manifest, `audit "file" { name = "syslog" }`, "belongs to another audit device"},
		{manifest, `audit "file" { name = "a" }` + "\n" + `audit "syslog" { name = "a" }`, "belongs to another audit device"},
	} {
		_, out, stderr := cli("node", "check", "--image", c.image, writeTemporary(t, "node.hcl", checkedNode+c.blocks))
		if !strings.Contains(out+stderr, c.want) {
			t.Errorf("%s: want %q in:\n%s%s", c.blocks, c.want, out, stderr)
		}
	}
}
