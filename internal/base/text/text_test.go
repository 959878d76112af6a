package text

import (
	"encoding/binary"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/strongroom/strongroom/internal/base/hints"
)

func utf16Of(s string, order binary.AppendByteOrder) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune(s)) {
		b = order.AppendUint16(b, unit)
	}
	return string(b)
}

func TestUTF8(t *testing.T) {
	const want = "region = \"Zürich 🏔\"\n\n# done\n"
	windows := strings.ReplaceAll(want, "\n", "\r\n")
	for name, saved := range map[string]string{
		"as it is":             want,
		"CRLF":                 windows,
		"CR":                   strings.ReplaceAll(want, "\n", "\r"),
		"byte-order mark":      "\xef\xbb\xbf" + windows,
		"UTF-16 little endian": "\xff\xfe" + utf16Of(windows, binary.LittleEndian),
		"UTF-16 big endian":    "\xfe\xff" + utf16Of(windows, binary.BigEndian),
	} {
		if got, err := UTF8([]byte(saved)); err != nil || string(got) != want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	if got, err := UTF8(nil); err != nil || len(got) != 0 {
		t.Errorf("an empty file: %q, %v", got, err)
	}
}

func TestUTF8Refuses(t *testing.T) {
	for saved, want := range map[string]string{
		"a = 1\nregion = \"Z\xfcrich\"\n": "line 2: the text is not UTF-8\n  hint: save the file as UTF-8",
		"a\nb\nc\x00":                     "line 3: NUL byte: this is not a text file\n  hint: save the file as UTF-8",
		"\xff\xfea":                       "the text is UTF-16 and damaged\n  hint: save the file as UTF-8",
		"\xff\xfe\x00\xd8a\x00":           "the text is UTF-16 and damaged\n  hint: save the file as UTF-8",
		"\xff\xfe\x00\xd8":                "the text is UTF-16 and damaged\n  hint: save the file as UTF-8",
		"\xff\xfe\x00\x00a\x00\x00\x00":   "line 1: NUL byte: this is not a text file\n  hint: save the file as UTF-8",
	} {
		if got, err := UTF8([]byte(saved)); err == nil || hints.Render(err) != want {
			t.Errorf("%q: %q, %v; want %s", saved, got, err, want)
		}
	}
}

func TestReadFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "disk.raw")
	if err := os.WriteFile(path, []byte("a\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := ReadFile(path); err != nil || string(got) != "a\n" {
		t.Errorf("%q, %v", got, err)
	}
	if err := os.Truncate(path, MaxFile+1); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadFile(path); err == nil || hints.Render(err) != path+": larger than 32 MiB" {
		t.Errorf("%v", err)
	}
}

func TestLine(t *testing.T) {
	for saved, want := range map[string]string{
		"hvs.token":                 "hvs.token",
		"hvs.token\n":               "hvs.token",
		"\r\nhvs.token\r\n\r\n":     "hvs.token",
		"\n  \nhvs.token\n\t":       "hvs.token",
		"\xef\xbb\xbfhvs.token\r\n": "hvs.token",
		"\xff\xfe" + utf16Of("pässword \r\n", binary.LittleEndian): "pässword ",
		" p\xe4ssword\n": " p\xe4ssword",
		"":               "",
	} {
		if got, err := Line([]byte(saved)); err != nil || string(got) != want {
			t.Errorf("%q: %q, %v", saved, got, err)
		}
	}
	for name, saved := range map[string]string{
		"two lines":             "user\nsecret\n",
		"UTF-16 without a mark": utf16Of("secret", binary.LittleEndian),
		"damaged UTF-16":        "\xff\xfe" + utf16Of("secret", binary.LittleEndian) + "\x00\xd8",
	} {
		if got, err := Line([]byte(saved)); err == nil || strings.Contains(hints.Render(err), "secret") {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

// Whatever text a user writes, each way of saving it gives the same result.
func TestEveryEncodingIsTheSameText(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	letters := []rune("az09 ={}\"\n\t#äß漢🔒")
	for range 2000 {
		text := []rune{'a'}
		for range random.IntN(40) {
			text = append(text, letters[random.IntN(len(letters))])
		}
		want := string(text)
		for _, saved := range []string{
			want, strings.ReplaceAll(want, "\n", "\r\n"), "\xef\xbb\xbf" + want,
			"\xff\xfe" + utf16Of(want, binary.LittleEndian), "\xfe\xff" + utf16Of(want, binary.BigEndian),
		} {
			if got, err := UTF8([]byte(saved)); err != nil || string(got) != want {
				t.Fatalf("%q saved as %q: %q, %v", want, saved, got, err)
			}
		}
	}
}

func FuzzUTF8(f *testing.F) {
	f.Add([]byte("a = 1\r\n"))
	f.Add([]byte("\xff\xfea\x00"))
	f.Fuzz(func(t *testing.T, b []byte) {
		got, err := UTF8(b)
		if err != nil {
			return
		}
		if again, err := UTF8(got); err == nil && len(again) > len(got) {
			t.Errorf("%q became %q, and then %q", b, got, again)
		}
	})
}
