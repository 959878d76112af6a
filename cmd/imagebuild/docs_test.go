package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
)

// What the documentation shows works, and what it lists is whole.
func TestExamplesOfTheCatalogue(t *testing.T) {
	text, err := os.ReadFile("../../hardening/README.md")
	if err != nil {
		t.Fatal(err)
	}
	controls := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(string(text), -1)
	if len(controls) == 0 {
		t.Fatal("hardening/README.md has no example")
	}
	waived := docstest.Code(t, "../../docs/operate/image.md", "- control:")
	catalogue, err := hardening.Load()
	if err != nil {
		t.Fatal(err)
	}
	for _, example := range controls[1:] {
		if _, err := catalogue.With(baseline.File{Name: "hardening/README.md", Content: []byte(example[1])}); err != nil {
			t.Error(err)
		}
	}
	if catalogue, err = catalogue.With(baseline.File{Name: "hardening/README.md", Content: []byte(controls[0][1])}); err != nil {
		t.Fatal(err)
	}
	b, err := catalogue.Compile(control.Profile{
		Server: "vault", Platform: "vm", Layout: baseline.Layouts[0], Distribution: baseline.Distributions(baseline.Layouts[0])[0],
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, ok := b.Find("acme-banner-shown"); !ok {
		t.Error("the example of a site control is not in the baseline")
	}
	waivers, err := baseline.ParseWaivers("docs/operate/image.md", []byte(waived))
	if err != nil {
		t.Fatal(err)
	}
	if err := b.Waive(waivers, control.Lapsed(time.Date(2027, 1, 31, 23, 59, 59, 0, time.UTC))); err != nil {
		t.Fatal(err)
	}
	for _, kind := range baseline.ParameterTypes {
		if !strings.Contains(string(text), "`"+kind.Name+"`") {
			t.Errorf("hardening/README.md does not say what type %s is", kind.Name)
		}
	}
	for word := range server.Products[0].Variables() {
		if !strings.Contains(string(text), "`"+word+"`") {
			t.Errorf("hardening/README.md does not say ${%s}", word)
		}
	}
}
