package download

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
)

func TestSumsAreReadAsSha256sumReadsThem(t *testing.T) {
	sum, other := sumOf(nil), sumOf([]byte("other"))
	find := func(text string) (string, error) {
		_, got, err := findSum([]byte(strings.NewReplacer("SUM", sum, "OTHER", other).Replace(text)), []string{"bao.zip"})
		return got, err
	}
	for _, text := range []string{
		"SUM  ./bao.zip\n", "SUM *./bao.zip\r\n", "SUM  .//bao.zip", "SUM bao.zip", "  SUM  bao.zip", "SUM\tbao.zip", "\ufeffSUM  bao.zip",
		"# our mirror\n#OTHER  bao.zip\n \nSUM  bao.zip\n", "SHA256 (./bao.zip) = SUM\n", "SHA256(bao.zip)= SUM\n", "SHA2-256(bao.zip)= SUM\n",
		`\OTHER  a\\b` + "\nSUM  bao.zip\n", "OTHER  old/bao.zip\nSUM  bao.zip\nSUM  ./bao.zip\n",
	} {
		if got, err := find(text); got != sum {
			t.Errorf("%q gives %q, %v", text, got, err)
		}
	}
	for text, says := range map[string]string{
		"SUM  bao.zip\nOTHER  ./bao.zip\n":                                        "line 2: two different digests",
		"SUM  old/bao.zip\nSUM  ../bao.zip\nSUM  /bao.zip\nSUM  old/../bao.zip\n": "no checksum",
		"# SUM  bao.zip\n":           "no checksum",
		"SHA3-256 (bao.zip) = SUM\n": "line 1: want a SHA-256",
	} {
		if _, err := find(text); err == nil || !strings.Contains(hints.Render(err), says) {
			t.Errorf("%q: got %v, want %q", text, err, says)
		}
	}
}
