package audittrail

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/agekey"
)

var noon = time.Date(2027, 1, 5, 12, 0, 0, 0, time.UTC)

func newWriter(t testing.TB) (Writer, *age.X25519Identity) {
	t.Helper()
	identity, err := agekey.Generate()
	if err != nil {
		t.Fatal(err)
	}
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	return Writer{Key: key, Cluster: "prod", Node: "prod-1", NodeID: "id", Recipients: []age.Recipient{identity.Recipient()}}, identity
}

// entry has its time last, as Vault writes it.
func entry(at time.Time, path string) string {
	return fmt.Sprintf(`{"request":{"path":%q},"time":%q,"type":"request"}`+"\n", path, at.Format(time.RFC3339Nano))
}

func logOf(lines string) *io.SectionReader {
	return io.NewSectionReader(strings.NewReader(lines), 0, int64(len(lines)))
}

// seal advances the writer.
func seal(t testing.TB, w *Writer, lines string) Sealed {
	t.Helper()
	sealed, err := w.Seal(logOf(lines), noon)
	if err != nil {
		t.Fatal(err)
	}
	w.Head = sealed.Piece
	return sealed
}

func linesOf(t testing.TB, s Sealed, identity age.Identity) string {
	t.Helper()
	opened, err := Open(s.Piece, s.Content, identity)
	if err != nil {
		t.Fatal(err)
	}
	lines, err := new(Decompressor).Lines(opened)
	if err != nil {
		t.Fatal(err)
	}
	var all bytes.Buffer
	if _, err := all.ReadFrom(lines); err != nil {
		t.Fatal(err)
	}
	return all.String()
}
