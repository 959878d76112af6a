package audittrail

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
)

func TestPieceEndsWhereItShould(t *testing.T) {
	first := entry(noon, "a")
	later := entry(noon.Add(90*time.Second+time.Millisecond), "b")
	long := entry(noon.Add(time.Hour), strings.Repeat("x", 1<<20))
	disguised := `{"auth":{"metadata":{"time":"2001-01-01T00:00:00Z"}},"time":"2027-01-05T14:00:00+01:00"}` + "\n"
	for name, c := range map[string]struct {
		sealed, rest string
		first, last  time.Duration // after noon
	}{
		"entries out of order":         {sealed: later + first, last: 90 * time.Second},
		"an incomplete line":           {sealed: first, rest: strings.TrimSpace(later)},
		"a long incomplete line":       {sealed: first, rest: strings.TrimSpace(long)},
		"the next day":                 {sealed: first, rest: entry(noon.Add(12*time.Hour), "b")},
		"a long line":                  {sealed: first + long, last: time.Hour},
		"a torn line among entries":    {sealed: "{\"requ\x00\x00\n" + later, first: 90 * time.Second, last: 90 * time.Second},
		"no line with a time":          {sealed: "<xml/>\n\n"},
		"a time in a token's metadata": {sealed: disguised, first: time.Hour, last: time.Hour},
		"a full piece":                 {sealed: strings.Repeat(long, 16), rest: first, first: time.Hour, last: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			w, identity := newWriter(t)
			s := seal(t, &w, c.sealed+c.rest)
			if got := linesOf(t, s, identity); got != c.sealed || s.Size != int64(len(c.sealed)) {
				t.Errorf("sealed %d bytes, and says %d; want %d", len(got), s.Size, len(c.sealed))
			}
			if !s.First.Equal(noon.Add(c.first)) || !s.Last.Equal(noon.Add(c.last)) {
				t.Errorf("wrong times in %s", s.Name())
			}
		})
	}
}

func TestLogWithoutAWholeLineGivesNoPiece(t *testing.T) {
	w, _ := newWriter(t)
	for _, log := range []string{"", `{"time"`} {
		if _, err := w.Seal(logOf(log), noon); !errors.Is(err, ErrNoEntries) {
			t.Errorf("%q: %v", log, err)
		}
	}
}

func TestNameCanBeParsedWhateverTheNodeIsCalled(t *testing.T) {
	for _, node := range []string{"prod-1", "ip-10-0-0-1.ec2.internal", "", "../a b\n", strings.Repeat("n", 300)} {
		w, _ := newWriter(t)
		w.Node = node
		for range 2 {
			s := seal(t, &w, entry(noon, "a"))
			parsed, err := ParseName(s.Name())
			if err != nil || parsed != s.Piece {
				t.Errorf("%q: %s gives %+v, %v", node, s.Name(), parsed, err)
			}
		}
	}
}

func TestHeaderNamesThePreviousPiece(t *testing.T) {
	w, identity := newWriter(t)
	first := seal(t, &w, entry(noon, "a"))
	second := seal(t, &w, entry(noon.Add(time.Hour), "b")+entry(noon.Add(time.Hour), "c"))
	opened, err := Open(second.Piece, second.Content, identity)
	if err != nil {
		t.Fatal(err)
	}
	if opened.Previous != first.Piece || opened.Header.Lines != 2 || second.Number != 2 || !second.After.Equal(noon) {
		t.Errorf("%s has the header %+v", second.Name(), opened.Header)
	}
}

// Whoever may write to a bucket knows the recipients, and can give a file a matching checksum.
func TestAlteredPieceIsRefused(t *testing.T) {
	w, identity := newWriter(t)
	impostor := w
	_, impostor.Key, _ = ed25519.GenerateKey(nil)
	original := seal(t, &w, entry(noon, "a"))
	next := seal(t, &w, entry(noon, "b"))
	forged := seal(t, &impostor, entry(noon, "b"))

	decrypter, err := age.Decrypt(bytes.NewReader(original.Content), identity)
	if err != nil {
		t.Fatal(err)
	}
	plain, _ := io.ReadAll(decrypter)
	encrypted := func(parts ...[]byte) []byte {
		content, err := encrypt(w.Recipients, parts...)
		if err != nil {
			t.Fatal(err)
		}
		return content
	}
	otherLines, _ := compress(strings.NewReader("{}\n"), 3)
	flipped := slices.Clone(original.Content)
	flipped[len(flipped)-20] ^= 1

	for name, content := range map[string][]byte{
		"a flipped bit":          flipped,
		"cut short":              original.Content[:len(original.Content)-1],
		"empty":                  nil,
		"signed by another key":  forged.Content,
		"another of its pieces":  next.Content,
		"without a header":       encrypted(otherLines),
		"with further lines":     encrypted(plain, otherLines),
		"with an altered header": encrypted(bytes.Replace(plain, []byte(`"prod"`), []byte(`"test"`), 1)),
	} {
		if err := original.Check(content); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: Check: %v", name, err)
		}
		if _, err := Open(original.Piece, content, identity); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: Open: %v", name, err)
		}
	}
}

func TestPieceForOtherKeysIsNotCalledDamaged(t *testing.T) {
	w, _ := newWriter(t)
	_, other := newWriter(t)
	s := seal(t, &w, entry(noon, "a"))
	_, err := Open(s.Piece, s.Content, other)
	if errors.Is(err, ErrDamaged) || !errors.As(err, new(*age.NoIdentityMatchError)) {
		t.Error(err)
	}
}

func FuzzParseName(f *testing.F) {
	f.Add("20270105T120000Z-120130Z.prod-1.0123456789abcdef.000002.after-20270105T115959Z.0123456789abcdef.jsonl.zst.age")
	f.Add("20271305T120000Z-120130Z.prod-1.0123456789abcdef.000000.after-start.0123456789abcdef.jsonl.zst.age")
	f.Fuzz(func(t *testing.T, name string) {
		p, err := ParseName(name)
		if err == nil && (p.Name() != name || strings.ContainsAny(name, "/\\\n\x1b")) {
			t.Errorf("accepted %q as %+v", name, p)
		}
	})
}

func FuzzHeader(f *testing.F) {
	w, _ := newWriter(f)
	frame, _ := Header{Key: w.publicKey()}.frame(w.Key)
	f.Add(frame)
	f.Fuzz(func(t *testing.T, plain []byte) {
		h, _, err := cutHeader(plain)
		if err == nil && len(h.Key) != ed25519.PublicKeySize {
			t.Errorf("accepted %+v", h)
		}
	})
}

func FuzzSeal(f *testing.F) {
	w, identity := newWriter(f)
	f.Add(entry(noon, "a") + `{"time":"9999-12-31T23:59:59-10:00"}` + "\n{")
	f.Fuzz(func(t *testing.T, log string) {
		s, err := w.Seal(logOf(log), noon)
		if errors.Is(err, ErrNoEntries) && !strings.Contains(log, "\n") {
			return
		}
		if _, nameErr := ParseName(s.Name()); err != nil || nameErr != nil {
			t.Fatal(err, nameErr)
		}
		if got := linesOf(t, s, identity); got != log[:s.Size] {
			t.Errorf("sealed %q", got)
		}
	})
}

func BenchmarkSeal(b *testing.B) {
	w, _ := newWriter(b)
	var log strings.Builder
	for log.Len() < FullSize {
		log.WriteString(entry(noon, fmt.Sprint(rand.Text(), strings.Repeat("secret/data/payments/", 50))))
	}
	b.SetBytes(int64(log.Len()))
	for b.Loop() {
		seal(b, &w, log.String())
	}
}
