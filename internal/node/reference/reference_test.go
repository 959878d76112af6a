package reference_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

func FuzzReference(f *testing.F) {
	for _, seed := range []string{"credential:strongroom.seal.token", "file:/a/b", "file:///a", "https://a/b?c=d", "https://[::1]:8/", "credential:../x", "file:/..", "https://u@h/", "arn:aws:secretsmanager:eu-central-1:123456789012:secret:a", "projects/p-1/secrets/s", "https://abc.vault.azure.net/secrets/s"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		r, problem, hint := reference.Parse(text, node.CredentialNames)
		if problem != "" {
			if r != "" || hint == "" {
				t.Fatalf("%q: %q, %q, %q", text, r, problem, hint)
			}
			return
		}
		kind, target := r.Split()
		again, problem, _ := reference.Parse(string(r), node.CredentialNames)
		if again != r || problem != "" || target == "" {
			t.Fatalf("%q is %q, and then %q: %s", text, r, again, problem)
		}
		if kind == "credential" && strings.ContainsAny(target, "/\x00") || kind == "file" && target[0] != '/' {
			t.Fatalf("%q names %s %q", text, kind, target)
		}
	})
}
