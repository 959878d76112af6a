package account

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestVariablesOverrideEachOtherAsInTerraform(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{
		"terraform.tfvars":   "\ufeffa = 1\r\nb = 1\r\nc = 1\r\nd = null\r\n",
		"a.auto.tfvars":      "b = 2\nc = 2",
		"b.auto.tfvars.json": `{"c": 3}`,
		"staging.tfvars":     "a = 4",
	} {
		must.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	got := fmt.Sprint(must.Get(ReadVariables([]string{dir}, []string{"e=x=y", `f=["1", "2"]`})))
	if want := "{map[a:1 b:2 c:3 d:<nil>] map[e:x=y f:[1 2]]}"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestDeepNestingIsRefused(t *testing.T) {
	_, err := parse("a.tfvars", []byte("a = "+strings.Repeat("[", 100)))
	if err == nil || !strings.Contains(err.Error(), "more than") {
		t.Errorf("got %v", err)
	}
}

func FuzzVariables(f *testing.F) {
	f.Add("a = { b = [1, null, \"c\"] }\nd = <<-E\n  x\n  E\n")
	f.Add("a = 1e99999999")
	f.Fuzz(func(t *testing.T, content string) {
		if values, err := parse("a.tfvars", []byte(content)); err == nil && values == nil {
			t.Error("neither values nor an error")
		}
	})
}
