package hints

import (
	"errors"
	"fmt"
	"io/fs"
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
	if err.Error() != want {
		t.Errorf("got\n%s\nwant\n%s", err, want)
	}
	if !errors.Is(err, fs.ErrNotExist) {
		t.Error("the cause is lost")
	}
	message, hint := Split(err.Error())
	if message != "configure: open node.hcl: file does not exist; tls.key: not PEM; no hint" || hint != "write /etc/strongroom/node.hcl; convert it with openssl pkey" {
		t.Errorf("split into %q and %q", message, hint)
	}
}

func TestNeedsLinux(t *testing.T) {
	message, hint := Split(NeedsLinux("imagebuild prove").Error())
	if message != "imagebuild prove needs Linux, and this is "+runtime.GOOS || !strings.Contains(hint, "imagebuild help ci") {
		t.Errorf("%q with the hint %q", message, hint)
	}
}
