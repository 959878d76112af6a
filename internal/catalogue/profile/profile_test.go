package profile_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/profile"
)

func TestCompile(t *testing.T) {
	catalogue, err := hardening.Load()
	if err != nil {
		t.Fatal(err)
	}
	file := func(name, content string) string {
		t.Helper()
		name = filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	good := profile.Choice{Profile: "vault/cloud", Layout: "sealed", Distribution: "debian/trixie", Parameters: map[string]string{"memory_lock": "off"}}
	b, _, err := good.Compile(catalogue)
	if err != nil {
		t.Fatal(err)
	}
	if p := b.Profile; p.Server != "vault" || p.Platform != "cloud" || p.Parameters["memory_lock"] != "off" {
		t.Errorf("compiled %+v", p)
	}

	// All mistakes are reported at once, each with its attribute.
	bad := profile.Choice{
		Profile: "vault/toaster", Layout: "sealed", Distribution: "debian/woody", Parameters: map[string]string{"colour": "red"}, NodeConfigCA: file("ca.pem", ""),
	}
	_, _, err = bad.Compile(catalogue)
	var all profile.Errors
	if !errors.As(err, &all) || len(all) != 4 {
		t.Fatalf("got %v, want four mistakes", err)
	}
	for i, want := range []string{
		`profile: "vault/toaster" is not a server (vault, openbao) and a platform (cloud, vm, metal, container)`, `distribution: "debian/woody" is not one of debian/trixie`,
		"node_config_ca: " + bad.NodeConfigCA + " is empty", `parameters: unknown parameter "colour"`,
	} {
		if got := hints.Render(all[i]); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	for attribute, change := range map[string]func(*profile.Choice){
		profile.SiteControls: func(c *profile.Choice) { c.SiteControls = []string{file("site.yaml", "family: acme\ncontrol: []\n")} },
		profile.Waivers:      func(c *profile.Choice) { c.Waivers = "/nowhere/waivers.yaml" },
		profile.NodeConfigCA: func(c *profile.Choice) { c.NodeConfigCA = "/nowhere/ca.pem" },
		profile.Layout:       func(c *profile.Choice) { c.Layout = "rented" },
	} {
		c := good
		change(&c)
		if _, _, err := c.Compile(catalogue); !errors.As(err, &all) || len(all) != 1 || all[0].Attribute != attribute {
			t.Errorf("got %v, want one mistake in %s", err, attribute)
		}
	}
}
