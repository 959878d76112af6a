package configure_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

// A step is "source NAME", "boot", "begin", "begin NAME" (a file is sent), "forget", "run", "accept" or "revert".
// "=NAME" requires the node.hcl in use.
func TestWhichNodeConfigWinsAfterAReload(t *testing.T) {
	for name, script := range map[string]string{
		"a new source is accepted":                 "source b, begin, run, =b, accept, boot, =b",
		"a power cut during the trial of a source": "source b, begin, run, =b, boot, =a, boot, =a",
		"a source that has failed stays unused":    "source b, begin, run, revert, =a, boot, =a, source c, boot, =c",
		"a source that has failed is tried again":  "source b, begin, run, revert, begin, run, =b, accept, boot, =b",
		"an invalid source":                        "source !, begin, run, revert, =a, boot, =a",
		"a sent file outlasts boots and reloads":   "begin b, run, =b, accept, boot, =b, begin, run, =b, accept, boot, =b",
		"a power cut before a sent file is tried":  "begin b, boot, =a",
		"a power cut while a sent file is tried":   "begin b, run, accept, begin c, run, =c, boot, =b",
		"a failure returns to the sent file":       "begin b, run, accept, begin c, run, revert, =b, begin, run, =b",
		"a changed source wins for good":           "begin b, run, accept, source c, boot, =c, source a, boot, =a",
		"a changed source wins in a reload":        "begin b, run, accept, source c, begin, run, =c, accept, source a, boot, =a",
		"a power cut returns to the sent file":     "begin b, run, accept, source c, begin, run, boot, =b",
		"a sent file is forgotten":                 "begin b, run, accept, forget, run, =a, accept, boot, =a",
		"a reload after one that was killed":       "begin b, run, begin c, run, revert, =a, boot, =a",
		"no file counts without an operator block": "source closed, boot, begin b, run, accept, boot, =closed",
	} {
		t.Run(name, func(t *testing.T) {
			file := func(name string) []byte {
				content := config + "# " + name + "\n"
				if name == "!" {
					content += "mistake = true\n"
				} else if name != "a" { // More than a comment, which would need no evidence.
					content += "on_drift = \"stop\"\n"
				}
				if name != "closed" {
					content += "operator { clients = [\"192.0.2.7\"] }\n"
				}
				return []byte(content)
			}
			o, _, _ := machine(t, nodetest.Credentials(certtest.NewCA(t, certtest.Today()), string(file("a")), "node.example"))
			o.Baked.OperatorPort, o.Random = 9811, strings.NewReader(strings.Repeat("0123456789abcdef", 64))
			put(t, "/", filepath.Join(o.Credentials, node.CredentialOperatorCA), string(certtest.NewCA(t, certtest.Today()).PEM))
			put(t, o.Root, "etc/group", read(t, o.Root, "etc/group")+"hostcheck-operator:x:0:\n")
			var trial *configure.Trial
			for step := range strings.SplitSeq("boot, "+script, ", ") {
				var err error
				switch verb, argument, _ := strings.Cut(step, " "); verb {
				case "source":
					put(t, "/", filepath.Join(o.Credentials, node.CredentialConfig), string(file(argument)))
				case "boot":
					if err = os.RemoveAll(o.Root + "/run/hostcheck"); err == nil {
						_, err = configure.Run(t.Context(), o)
					}
				case "begin", "forget":
					trial, err = configure.BeginTrial(o.Root, map[bool][]byte{true: file(argument)}[argument != ""], verb == "forget")
				case "run":
					_, _ = configure.Run(t.Context(), o) // it may be invalid
				case "accept":
					err = trial.Accept()
				case "revert":
					if err = trial.Revert(); err == nil {
						if _, err = configure.Run(t.Context(), o); err == nil {
							err = trial.End()
						}
					}
				default:
					if document, _ := configure.Current(o.Root); string(document) != string(file(verb[1:])) {
						t.Fatalf("at %s the node uses:%s", step, document)
					}
				}
				if err != nil {
					t.Fatalf("%s: %v", step, err)
				}
			}
		})
	}
}

func TestRefusedReloadDoesNotHideANewSecretOfTheSeal(t *testing.T) {
	content := config + `seal "transit" {
  address  = "https://seal.example:8200"
  key_name = "unseal"
  token    = "credential:strongroom.seal.token"
}
`
	content = strings.Replace(content, "firewall {", "firewall {\n  egress = [\"192.0.2.9\"]", 1)
	o, _, _ := machine(t, nodetest.Credentials(certtest.NewCA(t, certtest.Today()), content, "node.example"))
	run := func(token string) {
		t.Helper()
		put(t, "/", filepath.Join(o.Credentials, "strongroom.seal.token"), token)
		if _, err := configure.Run(t.Context(), o); err != nil {
			t.Fatal(err)
		}
	}
	run("old")
	for _, attempt := range []string{"first", "second"} {
		trial, err := configure.BeginTrial(o.Root, nil, false)
		if err != nil {
			t.Fatal(err)
		}
		run("new")
		if _, now := configure.Current(o.Root); now == trial.Fingerprint {
			t.Fatalf("the %s reload would not restart the server", attempt)
		}
		if err := trial.Revert(); err != nil {
			t.Fatal(err)
		}
		run("new")
		if err := trial.End(); err != nil {
			t.Fatal(err)
		}
	}
}
