// Package answertest validates answer files with the installers' own parser and schema. Debian packages neither, so a
// test is skipped without them.
package answertest

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Kickstart requires that pykickstart accepts a file, and finds nothing deprecated in it. version is such as "RHEL9".
func Kickstart(t testing.TB, version, content string) {
	t.Helper()
	if _, err := exec.LookPath("ksvalidator"); err != nil {
		t.Skip("ksvalidator (pykickstart) is not here")
	}
	file := filepath.Join(t.TempDir(), "ks.cfg")
	must.NoError(t, os.WriteFile(file, []byte(content), 0o600))
	out, err := exec.Command("ksvalidator", "--followincludes", "--version", version, file).CombinedOutput()
	if err != nil || strings.Contains(string(out), "eprecat") {
		t.Errorf("%s: %v: %s", version, err, out)
	}
}

// schemaVariable names the autoinstall-schema.json of Subiquity, which is no part of this project.
const schemaVariable = "STRONGROOM_AUTOINSTALL_SCHEMA"

// Autoinstall requires that Subiquity's schema accepts the user data, and refuses them with another version.
func Autoinstall(t testing.TB, userData string) {
	t.Helper()
	path := os.Getenv(schemaVariable)
	if path == "" {
		t.Skip(schemaVariable + " names no schema of Subiquity")
	}
	schema := must.Get(jsonschema.NewCompiler().Compile(path))
	validate := func(userData string) error {
		var document struct{ Autoinstall any }
		must.NoError(t, yaml.Unmarshal([]byte(userData), &document))
		text := must.Get(json.Marshal(document.Autoinstall))
		return schema.Validate(must.Get(jsonschema.UnmarshalJSON(bytes.NewReader(text))))
	}
	if err := validate(userData); err != nil {
		t.Errorf("%v\n%s", err, userData)
	}
	if validate(strings.Replace(userData, "version: 1", "version: 2", 1)) == nil {
		t.Error("the schema accepts anything")
	}
}
