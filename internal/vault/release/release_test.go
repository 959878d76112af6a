package release

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/buildinfo"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]Version{
		"1.21.1": {1, 21, 1}, "v2.7.0": {2, 7, 0}, "1.19.18+ent.hsm": {1, 19, 18}, "2.7.0-beta20260909": {2, 7, 0}, "2.2": {2, 2, 0}, "v1.21.2-0.20260101000000-abcdef123456": {1, 21, 2},
		"": {}, "2": {}, "(devel)": {}, "v0.0.0-20260101000000-abcdef123456": {}, "1.2.3.4": {}, "1.-2.3": {}, "1.99999.0": {},
	} {
		if got, ok := Parse(text); got != want || ok != (want != Version{}) {
			t.Errorf("%q: %v, %t", text, got, ok)
		}
	}
}

func TestOrder(t *testing.T) {
	ascending := []Version{{}, {1, 9, 9}, {1, 21, 0}, {1, 21, 4}, {2, 0, 0}, {2, 1, 0}}
	for i, a := range ascending {
		for j, b := range ascending {
			if a.Before(b) != (i < j) {
				t.Errorf("%v before %v: %t", a, b, a.Before(b))
			}
		}
	}
}

func TestCovered(t *testing.T) {
	for _, c := range []struct {
		product string
		v       Version
		covered bool
	}{{"vault", Version{1, 21, 1}, true}, {"vault", Version{2, 2, 9}, true}, {"vault", Version{2, 3, 0}, false}, {"openbao", Version{2, 7, 3}, true}, {"openbao", Version{3, 0, 0}, false}} {
		if covered, until := Covered(c.product, c.v); covered != c.covered || until == "" {
			t.Errorf("%s %v: %t, %s", c.product, c.v, covered, until)
		}
	}
	for i, c := range Changes {
		if covered, _ := Covered(c.Product, c.Since); !covered {
			t.Errorf("%s %v is newer than what the table covers", c.Product, c.Since)
		}
		if i > 0 && c.Product == Changes[i-1].Product && c.Since.Before(Changes[i-1].Since) {
			t.Errorf("%s %v is not in its order", c.Product, c.Since)
		}
	}
}

func TestDocument(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/compatibility.md")
	if err != nil {
		t.Fatal(err)
	}
	limit := fmt.Sprintf("A newer release than Vault %d.%d or OpenBao %d.%d works like those", newest("vault").Major, newest("vault").Minor, newest("openbao").Major, newest("openbao").Minor)
	if !strings.Contains(string(page), limit) {
		t.Errorf("docs/reference/compatibility.md lacks %q", limit)
	}
	for _, c := range Changes {
		row := fmt.Sprintf("| %s %s | %s | %s |", map[string]string{"vault": "Vault", "openbao": "OpenBao"}[c.Product], strings.TrimSuffix(c.Since.String(), ".0"), c.What, c.Here)
		if !strings.Contains(string(page), row+"\n") {
			t.Errorf("docs/reference/compatibility.md lacks the row\n%s", row)
		}
	}
}

func TestOfProgram(t *testing.T) {
	if _, err := OfProgram("release_test.go"); err == nil || !strings.Contains(err.Error(), "cannot read the server's version") {
		t.Errorf("not a program: %v", err)
	}
	program := servertest.Binary(t, servertest.Vault)
	v, err := OfProgram(program)
	if err != nil {
		t.Fatal(err)
	}
	if v == (Version{}) {
		// A build from a source archive does not record its version; that of `make tools`, from the Go module, does.
		f, err := os.Open(program)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		info, err := buildinfo.Read(f)
		if err != nil {
			t.Fatal(err)
		}
		if info.Main.Sum != "" {
			t.Errorf("no version, want %s", info.Main.Version)
		}
		return
	}
	if says, err := exec.Command(program, "version").Output(); err != nil || !strings.Contains(string(says), " v"+v.String()) {
		t.Errorf("version %s, but the program says %q, %v", v, says, err)
	}
}
