package nodeclient

import (
	"net"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
)

func TestHintAfterAFailedConnectionFitsItsCause(t *testing.T) {
	for cause, want := range map[syscall.Errno]string{
		syscall.ENETUNREACH:  "VPN",
		syscall.ECONNREFUSED: "operator block",
		syscall.ETIMEDOUT:    "operator.clients",
	} {
		err := explain(&net.OpError{Op: "dial", Err: os.NewSyscallError("connect", cause)})
		if !strings.Contains(hints.Render(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
