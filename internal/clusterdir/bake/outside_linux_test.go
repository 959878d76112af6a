package bake

import (
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOutsideInputsAreThoseThatTheImageDependsOn(t *testing.T) {
	site := t.TempDir()
	must.NoError(t, os.WriteFile(site+"/seed.pub", []byte("key"), 0o644))
	t.Setenv("SITE", site)
	t.Setenv("KEY", "key")
	t.Setenv("MIRROR", "http://mirror.example/debian")
	t.Setenv("PKR_VAR_key", "key")
	for written, want := range map[string]string{
		`waivers = "${path.root}/waivers.yaml"`:              "",
		`waivers = "/srv/waivers.yaml"`:                      "/srv/waivers.yaml",
		`waivers = "${env("SITE")}/waivers.yaml"`:            site + "/waivers.yaml, the variable SITE",
		`seed_keys = file("seed.pub")`:                       "",
		`seed_keys = file("` + site + `/seed.pub")`:          site + "/seed.pub",
		`seed_keys = env("KEY")`:                             "the variable KEY",
		`seed_keys = env("UNSET_IN_THIS_TEST")`:              "",
		`seed_keys = var.key`:                                "the variable PKR_VAR_key",
		`mirror = env("MIRROR")`:                             "",
		"mirror = env(\"MIRROR\")\nseed_keys = env(\"KEY\")": "the variable KEY",
	} {
		c := emptyComputer(t, "")
		c.write("image/seed.pub", "key")
		c.write("image/variables.pkr.hcl", `variable "key" { default = "other" }`)
		c.write(TemplateFile, strings.Replace(smallTemplate, "openbao {", written+"\nopenbao {", 1))
		wantEqual(t, "the outside of "+written, strings.Join(OutsideInputs(c.Dir), ", "), want)
	}
}
