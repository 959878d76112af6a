package reference_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

func TestReaderReadsFromSecretStores(t *testing.T) {
	const arn = "arn:aws:secretsmanager:eu-central-1:123456789012:secret:"
	for _, text := range []string{
		arn + "tls/key-AbCdEf", "projects/p-1/secrets/key", "projects/p-1/secrets/key/versions/7",
		"https://nodes.vault.azure.net/secrets/key",
	} {
		ref, problem, _ := reference.Parse(text, node.CredentialNames)
		if problem != "" {
			t.Fatalf("%s %s", text, problem)
		}
		working := reference.Reader{Secret: func(_ context.Context, asked string) ([]byte, error) {
			if asked != text {
				t.Errorf("the store is asked for %s, want %s", asked, text)
			}
			return []byte("key"), nil
		}}
		if got, err := working.Read(t.Context(), ref, 3); err != nil || string(got) != "key" {
			t.Errorf("%s: %q, %v", text, got, err)
		}
		denied := reference.Reader{Secret: func(context.Context, string) ([]byte, error) { return nil, errors.New("denied") }}
		for want, reader := range map[string]reference.Reader{
			"larger than 2 bytes": working,
			"denied":              denied,
			"this block cannot refer to the secret store": {},
		} {
			_, err := reader.Read(t.Context(), ref, 2)
			if err == nil || !strings.Contains(hints.Render(err), "cannot read "+text+": "+want) {
				t.Errorf("%s: %v, want an error with %q", text, err, want)
			}
		}
	}
}
