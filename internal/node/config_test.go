package node_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

const good = `
cluster {
  name = "prod-eu1"
}
api_addr     = "https://vault-1.example.net:8200"
cluster_addr = "https://{{ GetPrivateIP }}:8201"
seal "shamir" {}
firewall {
  api_clients    = ["10.0.0.0/8", "2001:db8::/32"]
  cluster_peers  = ["10.1.2.0/24"]
  monitoring     = ["192.0.2.7"]
  load_balancers = []
  egress         = ["0.0.0.0/0"]
}
`

var image = node.Image{Server: "vault", ClusterPort: 8201}

// The first release did not look at the bytes of a comment.
func TestCommentsMayBeInALegacyCodePage(t *testing.T) {
	for _, comment := range []string{"# Z\xfcrich\r\n", "// Z\xfcrich\n", "/* Z\xfcrich */\n"} {
		if _, err := node.Parse("node.hcl", []byte(comment+good), node.Image{Server: "vault", ClusterPort: 8201}); err != nil {
			t.Errorf("%q: %v", comment, err)
		}
	}
}

func TestParse(t *testing.T) {
	got, err := node.Parse("node.hcl", []byte(good), image)
	if err != nil {
		t.Fatal(err)
	}
	want := &node.Config{
		Identity: node.Identity{
			ClusterName: "prod-eu1",
			APIAddr:     "https://vault-1.example.net:8200",
			ClusterAddr: "https://{{ GetPrivateIP }}:8201",
			Seal:        "shamir",
			Raft:        node.Raft{PerformanceMultiplier: 1},
			Telemetry:   node.Telemetry{DisableHostname: true},
			Peers:       node.Peers{Networks: node.Networks{"10.1.2.0/24"}},
		},
		Cluster: node.Cluster{Name: "prod-eu1"},
		OnDrift: "report",
		Seal:    node.Seal{Type: "shamir"},
		TLS:     node.TLS{Cert: "credential:strongroom.tls.crt", Key: "credential:strongroom.tls.key", CA: "credential:strongroom.tls.ca"},
		Firewall: node.Firewall{
			APIClients:   node.Networks{"10.0.0.0/8", "2001:db8::/32"},
			ClusterPeers: node.Networks{"10.1.2.0/24"},
			Monitoring:   node.Networks{"192.0.2.7/32"},
			Egress:       node.Networks{"0.0.0.0/0"},

			HideUninitialised: true,
		},
	}
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("config (-want +got):\n%s", diff)
	}
}

// Each case edits the good file; errors are compared by line and by a part of the text.
func TestConfigErrors(t *testing.T) {
	type configError struct {
		line int
		text string
	}
	cases := map[string]struct {
		from, to string
		want     []configError
	}{
		"unknown key":           {`api_addr `, `api_adress `, []configError{{5, `known keys: api_addr, cluster_addr`}}},
		"unknown key in block":  {`monitoring `, `monitors `, []configError{{11, `unknown key "monitors"`}}},
		"unknown block":         {`seal "shamir" {}`, `storage "file" {}`, []configError{{7, `unknown block "storage"`}}},
		"missing block":         {"cluster {\n  name = \"prod-eu1\"\n}", "", []configError{{1, "missing cluster block"}}},
		"two blocks":            {`seal "shamir" {}`, "cluster { name = \"two\" }", []configError{{7, "duplicate cluster block"}}},
		"key given twice":       {`seal "shamir" {}`, `api_addr = "https://a:1"`, []configError{{7, "redefined"}}},
		"list for a string":     {`"prod-eu1"`, `["prod-eu1"]`, []configError{{3, "without these brackets"}}},
		"null":                  {`"prod-eu1"`, `null`, []configError{{3, "name must be a string"}}},
		"function":              {`["10.1.2.0/24"]`, `concat([], ["10.1.2.0/24"])`, []configError{{10, "cluster_peers must be a list of strings"}}},
		"for expression":        {`["10.1.2.0/24"]`, `[for a in ["10.0.0.0/24"] : a]`, []configError{{10, "cluster_peers must be a list of strings"}}},
		"interpolation":         {`"prod-eu1"`, `"${env.NAME}"`, []configError{{3, "name must be a string"}}},
		"syntax":                {`["10.1.2.0/24"]`, `["10.1.2.0/24"`, []configError{{11, "missing"}}},
		"cluster name":          {`prod-eu1`, `prod eu1`, []configError{{3, `cluster name "prod eu1"`}}},
		"plain http":            {`https://vault-1`, `http://vault-1`, []configError{{5, "scheme is not https"}}},
		"no port":               {`example.net:8200`, `example.net`, []configError{{5, "missing port"}}},
		"port out of range":     {`example.net:8200`, `example.net:82000`, []configError{{5, `invalid port "82000"`}}},
		"path":                  {`example.net:8200`, `example.net:8200/v1`, []configError{{5, "a path, query or fragment is not allowed"}}},
		"user name":             {`https://vault-1`, `https://root@vault-1`, []configError{{5, "user name"}}},
		"loopback":              {`vault-1.example.net`, `127.0.0.1`, []configError{{5, "other machines cannot reach 127.0.0.1"}}},
		"host":                  {`vault-1.example.net`, `vault_-.example`, []configError{{5, "invalid host"}}},
		"cluster port":          {`{{ GetPrivateIP }}:8201`, `10.0.0.1:8200`, []configError{{6, "port 8200, but Raft uses port 8201"}}},
		"open template":         {`{{ GetPrivateIP }}`, `{{ GetPrivateIP }`, []configError{{6, "missing }} of the template"}}},
		"seal":                  {`"shamir"`, `"abacus"`, []configError{{7, `unsupported seal "abacus"`}}},
		"host bits":             {`10.1.2.0/24`, `10.1.2.3/24`, []configError{{10, `write "10.1.2.0/24"`}}},
		"name in a set":         {`192.0.2.7`, `prometheus.example`, []configError{{11, "host names are not supported"}}},
		"zone":                  {`192.0.2.7`, `fe80::1%eth0`, []configError{{11, "has a zone"}}},
		"multicast":             {`192.0.2.7`, `224.0.0.0/4`, []configError{{11, "multicast"}}},
		"mapped":                {`192.0.2.7`, `::ffff:10.0.0.1`, []configError{{11, "IPv4-mapped IPv6 address"}}},
		"unspecified":           {`192.0.2.7`, `0.0.0.0`, []configError{{11, "not the address of a host"}}},
		"everything in":         {`"192.0.2.7"`, `"::/0"`, []configError{{11, "allows every address"}}},
		"two in one list":       {`"10.0.0.0/8", "2001:db8::/32"`, `"x", "y"`, []configError{{9, `"x"`}, {9, `"y"`}}},
		"everything at once":    {good, "api_addr = 1\ncluster {}\nfirewall { api_clients = [\"x\"] }\nbogus = 1", []configError{{1, "api_addr: the scheme"}, {2, "name"}, {3, `"x"`}, {4, "cluster_addr is missing"}}},
		"nested without bounds": {`"prod-eu1"`, strings.Repeat("[", 30000), []configError{{3, "nested too deeply"}}},
		"signs without bounds":  {`"prod-eu1"`, strings.Repeat("-", 30000), []configError{{3, "nested too deeply"}}},
		"argument of the seal":  {`seal "shamir" {}`, `seal "shamir" { address = "x" }`, []configError{{7, "this block must be empty"}}},
		"seal without a type":   {`seal "shamir" {}`, `seal {}`, []configError{{7, "missing"}}},
		"too large":             {good, strings.Repeat("#", 64<<10+1), []configError{{1, "65537 bytes"}}},
		"not text":              {`prod-eu1`, "\xff\xfe", []configError{{3, "not UTF-8"}}},
		"legacy code page":      {`prod-eu1`, "Z\xfcrich", []configError{{3, "save the file as UTF-8"}}},
		"key in other letters":  {`seal "shamir" {}`, "Memory_Lock = \"off\"\non-drift = \"stop\"\nSeal \"shamir\" {}", []configError{{7, "write memory_lock"}, {8, "write on_drift"}, {9, "write seal"}}},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			src := strings.Replace(good, c.from, c.to, 1)
			if src == good {
				t.Fatalf("%q is not in the file", c.from)
			}
			_, err := node.Parse("node.hcl", []byte(src), image)
			var got node.ConfigErrors
			if !errors.As(err, &got) {
				t.Fatalf("got %v, want ConfigErrors", err)
			}
			if len(got) != len(c.want) {
				t.Fatalf("got %d errors, want %d:\n%v", len(got), len(c.want), err)
			}
			for i, want := range c.want {
				if got[i].Line != want.line || !strings.Contains(strings.ToLower(got[i].String()), strings.ToLower(want.text)) {
					t.Errorf("error %d: got %v\nwant line %d with %q", i, got[i], want.line, want.text)
				}
				if got[i].Hint == "" {
					t.Errorf("error %d has no hint: %v", i, got[i])
				}
			}
		})
	}
}

// A file that Windows has saved is the same file.
func TestParseEncodings(t *testing.T) {
	want, err := node.Parse("node.hcl", []byte(good), image)
	if err != nil {
		t.Fatal(err)
	}
	windows := strings.ReplaceAll(strings.ReplaceAll(good, "\n", "\r\n"), "  ", "\t")
	wide := []byte("\xff\xfe")
	for _, unit := range utf16.Encode([]rune(windows)) {
		wide = binary.LittleEndian.AppendUint16(wide, unit)
	}
	for name, saved := range map[string]string{"CRLF, tabs": windows, "byte-order mark": "\xef\xbb\xbf" + windows, "UTF-16": string(wide)} {
		if got, err := node.Parse("node.hcl", []byte(saved), image); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}

// checkMessage checks that an error fits on the screen of a serial console, and does not control it.
func checkMessage(t *testing.T, err error) {
	t.Helper()
	text := hints.Render(err)
	if lines := strings.Count(text, "\n") + 1; lines > 17 || len(text) > 8000 {
		t.Errorf("a message of %d lines, %d bytes", lines, len(text))
	}
	if !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) }) {
		t.Errorf("characters that are not printable: %q", text)
	}
}

func TestConfigErrorsAreBounded(t *testing.T) {
	_, err := node.Parse("node.hcl", []byte(good+strings.Repeat("a = b\n", 100)), image)
	if err == nil || !strings.HasSuffix(hints.Render(err), "\nerrors not shown: 91") {
		t.Errorf("got %v", err)
	}
	checkMessage(t, err)
	_, err = node.Parse("node.hcl", []byte(strings.Replace(good, "prod-eu1", strings.Repeat("\\n", 10000), 1)), image)
	checkMessage(t, err)
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(good))
	f.Add([]byte(everyBlock(f)))
	f.Add([]byte(`cluster { name = "${a}" }` + "\nseal \"x\" \"y\" {}\napi_addr = <<E\nhttps://a:1\nE\n"))
	f.Add([]byte("firewall { api_clients = [\"10.0.0.0/8\", [\"::/0\"], {a = 1}] }"))
	f.Add([]byte(top + `join { leader { address = "https://a:1" } auto_join = "provider=x" }` + "\nseal \"transit\" {\n address = \"https://a:1\"\n token = \"credential:strongroom.seal.token\"\n}"))
	f.Add([]byte(top + "telemetry { basic_auth = { a = \"b\" } }\naudit \"file\" { format = [] }\nauth \"cert\" {}\nmemory_lock = true"))
	f.Fuzz(func(t *testing.T, src []byte) {
		config, err := node.Parse("node.hcl", src, image)
		if err != nil {
			var errs node.ConfigErrors
			if !errors.As(err, &errs) || len(errs) == 0 {
				t.Fatalf("not ConfigErrors: %v", err)
			}
			checkMessage(t, err)
			for _, m := range errs {
				if m.Line < 1 || m.Problem == "" {
					t.Fatalf("an error without a position: %+v", m)
				}
			}
			return
		}
		for _, p := range append(config.Firewall.APIClients, config.Firewall.Monitoring...).Prefixes() {
			if !p.IsValid() || p != p.Masked() || p.Bits() == 0 {
				t.Fatalf("accepted network %v", p)
			}
		}
		for _, file := range config.Seal.Files {
			if r, problem, _ := reference.Parse(string(file.Reference), node.CredentialNames); problem != "" || r != file.Reference {
				t.Fatalf("accepted reference %q", file.Reference)
			}
		}
		if !node.Templated(config.APIAddr) && node.CheckURL(config.APIAddr) != nil {
			t.Fatalf("accepted api_addr %q", config.APIAddr)
		}
	})
}

// A thousand networks are ten times the usual file.
func BenchmarkParse(b *testing.B) {
	for _, count := range []int{100, 1000} {
		var networks strings.Builder
		for i := range count {
			fmt.Fprintf(&networks, "\"10.%d.%d.0/24\",\n", i/256, i%256)
		}
		src := []byte(strings.Replace(good, `"192.0.2.7"`, networks.String(), 1))
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			b.SetBytes(int64(len(src)))
			for b.Loop() {
				if _, err := node.Parse("node.hcl", src, image); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
