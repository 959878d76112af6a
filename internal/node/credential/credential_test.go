package credential_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

func TestCheckRefusesTheWrongFile(t *testing.T) {
	cert, key := certtest.NewCA(t, certtest.Today()).Issue(certtest.Today(), "node.example")
	for i, c := range []struct {
		name    string
		value   []byte
		refused bool
	}{
		{"strongroom.logs.ca", cert, false},
		{"strongroom.logs.ca", nil, false},
		{"strongroom.logs.ca", key, true},
		{"strongroom.tls.client.crt", slices.Concat(cert, key), true},
		{"strongroom.seal.ca", []byte("SECRET\n"), true},
		{"strongroom.seal.token", []byte("SECRET\r\n"), false},
		{"strongroom.seal.key", []byte("\xff\xfe\x00\x01\x80"), false},
		{"strongroom.seal.token", []byte("\n"), true},
		{"strongroom.seal.token", []byte("\xff\xfe\r\x00\n\x00"), true},
	} {
		err := credential.Request{Values: credential.Values{c.name: c.value}}.Check([]string{c.name})
		said := hints.Render(err)
		if (err != nil) != c.refused || strings.Contains(said, c.name) != c.refused || strings.Contains(said, "SECRET") {
			t.Errorf("case %d: got %v", i, err)
		}
	}
}
