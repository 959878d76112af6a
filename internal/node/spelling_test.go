package node_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/strongroom/strongroom/internal/node"
)

// everyBlock returns a valid node.hcl with one key or one block header on each line.
func everyBlock(t testing.TB) string {
	t.Helper()
	content, err := os.ReadFile("testdata/every-block.hcl")
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// Each case respells all matching values of the file, which must still mean the same.
func TestOtherSpellingsMeanTheSame(t *testing.T) {
	src := everyBlock(t)
	want, err := node.Parse("node.hcl", []byte(src), image)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct{ pattern, replacement string }{
		"numbers without quotes":       {`"(\d+)"`, `$1`},
		"booleans in quotes":           {`= (true|false)`, `= "$1"`},
		"True as in Python":            {`= true`, `= True`},
		"no as in YAML":                {`= false`, `= no`},
		"1 for true":                   {`= true`, `= 1`},
		"a boolean for memory_lock":    {`"off"`, `false`},
		"days":                         {`"720h"`, `"30d"`},
		"days and hours":               {`"72h"`, `"2d 24h"`},
		"a fraction of days":           {`"48h"`, `"1.5d12h"`},
		"a week":                       {`"168h"`, `"1w"`},
		"a unit in upper case":         {`"24h"`, `"1D"`},
		"one value for a list":         {`\[("[^"]*")\]`, `$1`},
		"a slash after the port":       {`(:8200|:8201|:19532|:4318)"`, `$1/"`},
		"a page of the web UI":         {`:8200"`, `:8200/ui/vault/auth?with=token"`},
		"a slash after a mount":        {`(mount +=.*)"`, `$1/"`},
		"a slash after a directory":    {`/volume"`, `/volume/"`},
		"a dot after a DNS name":       {`_tcp.example.net"`, `_tcp.example.net."`},
		"spaces around pasted values":  {`"(age1\w+|https://[0-9.]+:8200|10\.[0-9./]+)"`, `" $1 "`},
		"a choice in upper case":       {`"json"`, `"JSON"`},
		"no-break spaces between keys": {`(?m)^  (\w+) +=`, "\u00a0\u00a0$1\u00a0="},
		"a here-document":              {`"(age1lgg\w+)"`, "<<-END\n      $1\n    END"},
	} {
		respelled := regexp.MustCompile(c.pattern).ReplaceAllString(src, c.replacement)
		if respelled == src {
			t.Fatalf("%s: the pattern matches nothing", name)
		}
		got, err := node.Parse("node.hcl", []byte(respelled), image)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestTextKeepsItsDigits(t *testing.T) {
	for _, written := range []string{"007", "1.10", "1e3", "123456789012345678901234567890"} {
		c, err := node.Parse("node.hcl", []byte(strings.Replace(everyBlock(t), `"2026"`, written, 1)), image)
		if err != nil || c.Seal.Options["key_id_prefix"] != written {
			t.Errorf("%s: got %+v, %v", written, c, err)
		}
	}
}

// A browser hides the port 443.
func TestAnotherServerWithoutAPortIsAt443(t *testing.T) {
	src := strings.ReplaceAll(everyBlock(t), "https://10.3.0.9:8200", "https://transit.example.net/ui/vault/dashboard")
	c, err := node.Parse("node.hcl", []byte(src), image)
	if err != nil {
		t.Fatal(err)
	}
	for _, got := range []string{c.Seal.Options["address"], c.Bootstrap.Shares[0].Sink.Options["address"]} {
		if got != "https://transit.example.net:443" {
			t.Errorf("got %s", got)
		}
	}
}

func TestDefaultsOfTheCredentials(t *testing.T) {
	c, err := node.Parse("node.hcl", []byte(top+"snapshot {\nrecipients = \""+recipient1+"\"\nsink \"file\" {}\n}"), image)
	if err != nil {
		t.Fatal(err)
	}
	if c.TLS != (node.TLS{Cert: node.DefaultCert, Key: node.DefaultKey, CA: node.DefaultCA}) ||
		c.Snapshot.Token != "credential:"+node.CredentialSnapshotToken {
		t.Errorf("the tags differ from the constants: %+v, %s", c.TLS, c.Snapshot.Token)
	}
}
