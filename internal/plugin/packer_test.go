//go:build bake

package plugin_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/plugin/plugintest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestDescribeIsCleanJSON(t *testing.T) {
	w := plugintest.New(t)
	out, err := exec.Command(w.Plugin, "describe").Output()
	if err != nil {
		t.Fatal(err)
	}
	var got struct {
		Version  string   `json:"version"`
		Builders []string `json:"builders"`
		Sources  []string `json:"datasources"`
		Hardens  []string `json:"provisioners"`
		After    []string `json:"post_processors"`
		Protocol string   `json:"protocol_version"`
	}
	if err := json.Unmarshal(out, &got); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if len(got.Builders) != 1 || got.Builders[0] != "image" || strings.Join(got.Sources, " ") != "release" || strings.Join(got.Hardens, " ") != "harden" || !slices.Contains(got.After, "launch-template") || got.Protocol != "v2" || !strings.HasSuffix(got.Version, "-dev") {
		t.Errorf("got %+v", got)
	}
}

func TestPluginCheck(t *testing.T) {
	w := plugintest.New(t)
	if out, err := exec.Command("../../tools/build", "packer-sdc").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	const name = "packer-plugin-strongroom"
	check := exec.Command(plugintest.Tool(t, "packer-sdc"), "plugin-check", name)
	check.Dir = t.TempDir()
	must.NoError(t, os.Symlink(w.Plugin, filepath.Join(check.Dir, name)))
	if out, err := check.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}
