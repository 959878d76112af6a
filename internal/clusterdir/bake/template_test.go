package bake

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hcldepth"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestLocalsThatGrowWithoutBoundAreRefused(t *testing.T) {
	for first, next := range map[string]string{
		`["a"]`:   `concat(LAST, LAST)`,
		`"a"`:     `"${LAST}${LAST}"`,
		`[]`:      `[LAST, LAST]`,
		`{}`:      `{a = LAST, b = LAST}`,
		`10`:      `LAST * LAST`,
		`"-"`:     `join(LAST, ["a", "b", "c"])`,
		`["a",1]`: `[for x in LAST : LAST]`,
	} {
		locals := "locals {\n  v0 = " + first + "\n"
		for i := range 60 {
			locals += fmt.Sprintf("  v%d = %s\n", i+1, strings.ReplaceAll(next, "LAST", fmt.Sprint("local.v", i)))
		}
		dir := clusterdir.Directory(t.TempDir())
		must.NoError(t, os.MkdirAll(dir.Path(clusterdir.TemplateDir), 0o700))
		must.NoError(t, os.WriteFile(dir.Path(TemplateFile), []byte(locals+"}\n"), 0o600))

		_, err := readTemplate(dir, "")

		if !errors.Is(err, hcldepth.ErrTooLarge) || !strings.Contains(err.Error(), ".pkr.hcl:") {
			t.Errorf("%s: got %v", next, err)
		}
	}
}
