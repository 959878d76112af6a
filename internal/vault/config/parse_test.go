package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/hcl"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// flat prints settings for comparison: "a.b=1 c=x,y".
func flat(s *Settings) string {
	var out []string
	for name, values := range s.All() {
		var texts []string
		for _, v := range values {
			if v.Ignored {
				v.Text += " (ignored)"
			}
			texts = append(texts, v.Text)
		}
		out = append(out, name+"="+strings.Join(texts, ","))
	}
	return strings.Join(out, " ")
}

func read(t testing.TB, content string) *Settings {
	t.Helper()
	s, err := Parse("/etc/vault.d/vault.hcl", []byte(content))
	if err != nil {
		t.Fatalf("%.200q: %v", content, err)
	}
	return s
}

// Files as the documentation, packages, charts and roles have them, each as small as its kind allows.
func TestParse(t *testing.T) {
	for name, c := range map[string]struct{ content, want string }{
		"the documentation's example": {
			"ui = true\ncluster_addr  = \"https://127.0.0.1:8201\"\n\nstorage \"raft\" {\n  path = \"/raft\"\n  node_id = \"n1\"\n}\n\ntelemetry {\n  disable_hostname = true\n}\n",
			"cluster_addr=https://127.0.0.1:8201 storage.raft.node_id=n1 storage.raft.path=/raft telemetry.disable_hostname=true ui=true",
		},
		"a package's file, nearly all commented out": {
			"# Full configuration options can be found at …\n\n#mlock = true\nui=true\n\n#storage \"consul\" {\n#  path = \"vault\"\n#}\n\n# HTTPS listener\nlistener \"tcp\" {\n  address       = \"0.0.0.0:8200\"\n}\n",
			"listener.tcp.address=0.0.0.0:8200 ui=true",
		},
		"a chart's values": {
			"listener \"tcp\" {\n  tls_disable = 1\n  # x\n  address = \"[::]:8200\"\n}\nstorage \"raft\" {\n  retry_join {\n    auto_join = \"provider=k8s label_selector=\\\"component=server\\\"\"\n  }\n}\nservice_registration \"kubernetes\" {}\n",
			`listener.tcp.address=[::]:8200 listener.tcp.tls_disable=1 service_registration.kubernetes= storage.raft.retry_join.auto_join=provider=k8s label_selector="component=server"`,
		},
		"a role's JSON": {
			`{"api_addr": "https://v:8200", "disable_mlock": true, "listener": {"tcp": {"address": "0.0.0.0:8200"}}, "storage": {"raft": {"path": "/data", "node_id": "v1"}}}`,
			"api_addr=https://v:8200 disable_mlock=true listener.tcp.address=0.0.0.0:8200 storage.raft.node_id=v1 storage.raft.path=/data",
		},
		"JSON with lists of blocks": {
			"\n {\"listener\": [{\"tcp\": {\"address\": \"a\"}}, {\"unix\": {\"address\": \"b\"}}],\n \"storage\": [{\"raft\": {\"path\": \"/d\", \"retry_join\": [{\"leader_api_addr\": \"x\"}, {\"leader_api_addr\": \"y\"}]}}]}",
			"listener.tcp.address=a listener.unix.address=b storage.raft.path=/d storage.raft.retry_join.leader_api_addr=x,y",
		},
		"response headers with quoted names": {
			"listener \"tcp\" {\n  custom_response_headers {\n    \"default\" = {\n      \"Strict-Transport-Security\" = [\"max-age=1\",\"includeSubDomains\"],\n    },\n    \"2xx\" = { \"X.Y\" = [\"a\"] }\n  }\n}\n",
			`listener.tcp.custom_response_headers.2xx."x.y"=a listener.tcp.custom_response_headers.default.strict-transport-security=max-age=1,includeSubDomains`,
		},
		"OpenBao's audit devices": {
			"audit \"file\" \"log\" {\n  options { file_path = \"/l\" }\n}\naudit {\n  type = \"syslog\"\n  path = \"s\"\n  options = { tag = \"bao\" }\n}\n",
			"audit.file.log.options.file_path=/l audit.syslog.s.options.tag=bao audit.syslog.s.path=s audit.syslog.s.type=syslog",
		},
		"several settings on one line": {`ui=true disable_mlock=true, log_level = "info" telemetry { disable_hostname = true }`, "disable_mlock=true log_level=info telemetry.disable_hostname=true ui=true"},
		"no expressions":               {"a = \"%{ if x }${upper(\"x\")}\"\n", "a=%{ if x }${upper(\"x\")}"},
		"here-documents":               {"a = <<EOT\n{ [ # \" }\nEOT\nb = <<-X\n  y\n  X\n", "a={ [ # \" }\n b=y\n"},
		"numbers":                      {"a = 0x10\nb = -5\nc = 1.5\nd = [1, 2]\n", "a=16 b=-5 c=1.5 d=1,2"},
		"JSON's null":                  {`{"a": null}`, "a="},
		"comments of all kinds":        {"// a\n/* b\n c = 1 */ d = 2 # e\n", "d=2"},
		"letter case":                  {"API_Addr = \"X\"\nlog_level = \"INFO\"\nListener \"TCP\" { TLS_Disable = true }\n", "api_addr=X listener.tcp.tls_disable=true log_level=info"},
		"letter case that counts":      {"storage \"raft\" {\n  Path = \"/d\"\n  retry_join { Leader_API_Addr = \"x\" }\n}\n", "storage.raft.path=/d (ignored) storage.raft.retry_join.leader_api_addr=x"},
		"old names":                    {"backend \"file\" { path = \"/d\" }\nhsm \"pkcs11\" { slot = \"0\" }\nkms \"transit\" { tls_skip_verify = \"true\" }\n", "seal.pkcs11.slot=0 seal.transit.tls_skip_verify=true storage.file.path=/d"},
		"a listener's type":            {"listener \"unix\" {\n  type = \"tcp\"\n  tls_disable = true\n}\nlistener {\n  type = \"tcp\"\n  tls_disable = 1\n}\n", "listener.tcp.tls_disable=true,1 listener.tcp.type=tcp,tcp"},
		"a dot is no block":            {"listener.tcp.tls_disable = true\n\"a.b\" = 1\n", `"a.b"=1 "listener.tcp.tls_disable"=true`},
		"CRLF and tabs":                {"ui = true\r\n\tlistener \"tcp\" {\r\n\t\taddress = \"a\"\r\n\t}\r\n", "listener.tcp.address=a ui=true"},
		"nothing":                      {"", ""},
	} {
		if got := flat(read(t, c.content)); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
	if s := read(t, "ui = true\nUI = false\na {\n b = 1\n b = 2\n}\nlistener \"tcp\" {}\nlistener \"tcp\" {}\n"); !slices.Equal(s.Twice, []string{"ui", "a.b"}) {
		t.Errorf("twice: %q", s.Twice)
	}
}

func TestMissing(t *testing.T) {
	for content, want := range map[string]int{
		"listener \"tcp\" { a = 1 }\nlistener \"tcp\" { a = 1 }\n":                    0,
		"listener \"tcp\" { a = 1 }\nlistener \"tcp\" { b = 1 }\nlistener \"tcp\" {}": 2,
		"listener \"tcp\" {\n a = 1\n a = 1\n A = 1\n}\nlistener \"tcp\" {}":          1,
		"listener \"tcp\" { a = [1, 2] }\nlistener \"unix\" {}":                       1,
		`{"listener": [{"tcp": {"a": 1, "a": 2}}, {"tcp": {"b": 1}}]}`:                1,
		"a = 1\n": 0,
	} {
		if got := read(t, content).Missing("listener.*.a"); got != want {
			t.Errorf("%q: %d", content, got)
		}
	}
}

func TestParseRefuses(t *testing.T) {
	deep := strings.Repeat("[", 4e4)
	for content, want := range map[string]string{
		"ui = true\nx = hunter2\n":                   "vault.hcl: line 2: expected a value; text must be in quotes",
		"ui = true\npassword hunter2\n":              "vault.hcl: line 3: expected = or { after a name",
		"a = [\"hunter2\" 1]\n":                      "vault.hcl: line 1: expected a comma or ] in a list",
		"a = [{ b hunter2 }]\n":                      "vault.hcl: line 1: expected = or { after a name",
		"a = \"x\n":                                  "vault.hcl: line 1: missing quote at the end of a text",
		"a = \"\\q\"\n":                              "vault.hcl: line 1: invalid escape sequence in a text",
		"a {\nb = 1\n":                               "vault.hcl: line 3: missing }",
		"a = <<E\nx\n":                               "vault.hcl: line 3: missing end of a here-document",
		"a = \"Z\xfcrich\"\n":                        "vault.hcl: line 1: the text is not UTF-8",
		"{\n\"a\": 1, // x\n\"b\": 2}":               "vault.hcl: line 2: comments are not allowed in JSON",
		"{\n\"a\" 1}":                                "vault.hcl: line 2: expected a name in quotes",
		"listener [TYPE] {\n}\n":                     "vault.hcl: line 1: expected a name",
		"{\n\"a\": \"\\ud83d\\ude00\"\n}":            "vault.hcl: line 2: the server cannot read this text",
		"a = 1\n\x00":                                "vault.hcl: line 2: NUL byte: this is not a text file",
		"\xef\xbb\xbfui = true\n":                    "vault.hcl: line 1: the file starts with a byte-order mark, with which the server does not start\n  hint: save the file as UTF-8 without a byte-order mark",
		"\xff\xfeu\x00i\x00":                         "vault.hcl: line 1: the file is UTF-16, with which the server does not start\n  hint: save the file as UTF-8 without a byte-order mark",
		"u\x00i\x00":                                 "vault.hcl: line 1: the file is UTF-16, with which the server does not start\n  hint: save the file as UTF-8 without a byte-order mark",
		"a = 1\nb = " + deep:                         "vault.hcl: line 2: brackets are nested more than 32 deep, the limit for a configuration",
		"{\"a\":\n" + deep:                           "vault.hcl: line 2: brackets are nested more than 32 deep, the limit for a configuration",
		"a = \"\\q\"" + deep:                         "vault.hcl: line 1: brackets are nested more than 32 deep, the limit for a configuration",
		"\n" + strings.Repeat("a=<<E\nE\n", 1001):    "vault.hcl: line 2002: more than 1000 here-documents, the limit for a configuration",
		"a = 1\n" + strings.Repeat("b ", 300) + "{}": "vault.hcl: line 2: a name with its blocks is longer than 512 bytes, the limit for a configuration",
		"# " + strings.Repeat("x", MaxSize):          "vault.hcl: the file is larger than 128 KiB, the limit for a configuration",
	} {
		_, err := Parse("/etc/vault.d/vault.hcl", []byte(content))
		if err == nil || hints.Render(err) != want {
			t.Errorf("%.40q: %v\nwant %s", content, err, want)
		}
	}
	read(t, "# "+deep+"\na = \""+deep+"\"\nb = <<E\n"+deep+"\nE\n")
}

func TestComments(t *testing.T) {
	s := read(t, "# a\n# b = 1\nc = 2 // d\n\n/*\n * e\n */\n")
	want := []Comment{{1, "a\nb = 1\n"}, {3, "d\n"}, {5, "\ne\n\n"}}
	if !slices.Equal(s.Comments, want) {
		t.Errorf("%+v", s.Comments)
	}
}

// Several files: what the server combines is one value, and of all else each value is kept.
func TestMerge(t *testing.T) {
	a := read(t, "ui = true\ndisable_mlock = false\nmax_lease_ttl = \"24h\"\ndefault_lease_ttl = 60\nlog_level = \"info\"\nstorage \"raft\" { path = \"/a\" }\nlistener \"tcp\" {}\n")
	b := read(t, `{"ui": false, "disable_mlock": "1", "max_lease_ttl": "1h", "default_lease_ttl": "1h", "log_level": "debug", "storage": {"raft": {"path": "/b"}}, "listener": {"tcp": {}}}`)
	for _, files := range [][]*Settings{{a, b}, {b, a}} {
		s := Merge(files...)
		slices.SortFunc(s.byName["log_level"], func(a, b Value) int { return strings.Compare(a.Text, b.Text) })
		slices.SortFunc(s.byName["storage.raft.path"], func(a, b Value) int { return strings.Compare(a.Text, b.Text) })
		if got, want := flat(s), "default_lease_ttl=1h disable_mlock=1 listener.tcp=, log_level=debug,info max_lease_ttl=24h storage.raft.path=/a,/b ui=true"; got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
		if n := s.Missing("listener.tcp.address"); n != 2 {
			t.Errorf("%d listeners", n)
		}
	}
	if flat(a) == flat(Merge(a, b)) || !strings.Contains(flat(a), "log_level=info ") {
		t.Errorf("a file has changed: %s", flat(a))
	}
	for name, want := range map[string]bool{"a.hcl": true, "a.json": true, ".a.hcl": true, "a.HCL": false, "a.hcl~": false, ".#a.hcl": false, "#a.hcl#": false, "a.hcl.bak": false} {
		if IsFile(name) != want {
			t.Errorf("%s: %v", name, !want)
		}
	}
}

// FuzzParse compares with the parser module: what it decodes is read, with the same values, and an error never contains the text.
func FuzzParse(f *testing.F) {
	for _, s := range []string{
		"ui = false\n", "listener \"tcp\" {\n  a = 1\n}\n", "a = { b = [ { c = 1 } ] }\n", "a {\n}\n", "{\"ui\": 1}", "a = <<E\nx\nE\n", "a = \"${b}\"\n", "a = -1, b = 0x1f\n",
		"{\"a\": [{\"b\": {\"c\": [1, \"x\"]}}], \"d\": null}", "a = <<-E\n  x\n  E\n", "\"a\" \"b\" { c = true } # x", "{\"a\":{\"b\":1", "a = [[1], [2]]", "/* x */ a = 1.5e3",
	} {
		f.Add(s)
	}
	const marker = "hunter2"
	f.Fuzz(func(t *testing.T, content string) {
		settings, err := Parse("vault.hcl", []byte(content))
		if err != nil {
			if strings.Contains(hints.Render(err), marker) {
				t.Errorf("the error contains text of the file: %v", err)
			}
			if _, err = Parse("vault.hcl", []byte(content+marker)); err != nil && strings.Contains(hints.Render(err), marker) {
				t.Errorf("the error contains text of the file: %v", err)
			}
		}
		server, ok := decode(content)
		if !ok {
			return
		}
		if settings == nil {
			if strings.Contains(hints.Render(err), "limit") || strings.ContainsAny(content, "\x00\ufeff") {
				return
			}
			t.Fatalf("%q: the server reads it: %v", content, err)
		}
		for name, value := range server {
			text, isText := value.(string)
			key := dotted([]string{name})
			if old, ok := oldNames[key]; ok {
				key = old
			}
			if isText && !inAnyCase[key] && !slices.Contains(settings.Values(key), Value{Text: text}) {
				t.Errorf("%q: %s is %q, not %v", content, name, text, settings.Values(key))
			}
		}
	})
}

// decode is how the servers begin to read a file.
func decode(content string) (out map[string]any, ok bool) {
	defer func() {
		if recover() != nil {
			ok = false
		}
	}()
	if checkLimits([]byte(strings.ReplaceAll(content, "\x00", "")), strings.HasPrefix(strings.TrimSpace(content), "{")) != nil {
		return nil, false
	}
	return out, hcl.Decode(&out, content) == nil
}

// usual is a file of a usual size, with ten listeners for ten times as much.
func usual(listeners int) []byte {
	var b strings.Builder
	b.WriteString("# The configuration\nui = true\nstorage \"raft\" {\n  path = \"/var/lib/vault\"\n}\n")
	for i := range listeners {
		fmt.Fprintf(&b, "listener \"tcp\" {\n  address = \"10.0.0.%d:8200\"\n  tls_cert_file = \"/run/vault/tls/tls.crt\"\n  tls_key_file = \"/run/vault/tls/tls.key\"\n"+
			"  custom_response_headers {\n    \"default\" = {\n      \"Strict-Transport-Security\" = [\"max-age=31536000\"]\n    }\n  }\n}\n"+
			"# A comment on what the next listener is for, and who has asked for it, as people write them.\n%s", i, strings.Repeat("#   option = \"value\"\n", 50))
	}
	return []byte(b.String())
}

func BenchmarkParse(b *testing.B) {
	for _, listeners := range []int{1, 10} {
		content := usual(listeners)
		b.Run(fmt.Sprintf("%dKiB", len(content)>>10), func(b *testing.B) {
			b.SetBytes(int64(len(content)))
			b.ReportAllocs()
			for b.Loop() {
				if _, err := Parse("vault.hcl", content); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
