package hints

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"runtime"
	"strings"
	"testing"
)

func TestWith(t *testing.T) {
	err := fmt.Errorf("configure: %w", errors.Join(
		With(fmt.Errorf("open node.hcl: %w", fs.ErrNotExist), "write /etc/strongroom/node.hcl"),
		With(errors.New("tls.key: not PEM"), "convert it with openssl pkey"),
		With(errors.New("no hint"), "")))
	const want = "configure: open node.hcl: file does not exist\n  hint: write /etc/strongroom/node.hcl\n" +
		"tls.key: not PEM\n  hint: convert it with openssl pkey\nno hint"
	if got := Render(err); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if strings.Contains(err.Error(), "hint: ") {
		t.Errorf("the message contains a hint: %s", err)
	}
	if !errors.Is(err, fs.ErrNotExist) {
		t.Error("the cause is lost")
	}
	message, hint := Line(err), Of(err)
	if message != "configure: open node.hcl: file does not exist; tls.key: not PEM; no hint" || hint != "write /etc/strongroom/node.hcl; convert it with openssl pkey" {
		t.Errorf("split into %q and %q", message, hint)
	}
}

func TestRenderKeepsEachHintBesideItsMessage(t *testing.T) {
	full, denied := With(errors.New("full"), "make room"), With(errors.New("denied"), "log in")
	for want, err := range map[string]error{
		"":                                       nil,
		"full\n  hint: make room\n  hint: retry": With(full, "retry"),
		"full disk: full\n  hint: make room":     fmt.Errorf("full disk: %w", full),
		"full\n  hint: make room\nfull\n  hint: buy one":        errors.Join(full, With(errors.New("full"), "buy one")),
		"cut to de\n  hint: log in":                             fmt.Errorf("cut to %.2w", denied),
		"a: denied\n  hint: log in\nb: full\n  hint: make room": fmt.Errorf("a: %w\nb: %w", denied, full),
	} {
		if got := Render(err); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLogKeepsHints(t *testing.T) {
	var out strings.Builder
	withoutTime := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}
	log := slog.New(NewTextHandler(&out, &slog.HandlerOptions{ReplaceAttr: withoutTime}))
	log.Warn("failed", "error", With(errors.New("full"), "make room"))
	if want := `level=WARN msg=failed error="full\n  hint: make room"` + "\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}

func TestNeedsLinux(t *testing.T) {
	err := NeedsLinux("imagebuild prove")
	message, hint := err.Error(), Of(err)
	if message != "imagebuild prove needs Linux, and this is "+runtime.GOOS || !strings.Contains(hint, "imagebuild help ci") {
		t.Errorf("%q with the hint %q", message, hint)
	}
}
