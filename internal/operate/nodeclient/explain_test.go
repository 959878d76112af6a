package nodeclient

import (
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
)

func TestHintAfterAFailedConnectionFitsItsCause(t *testing.T) {
	for cause, want := range map[syscall.Errno]string{
		syscall.ENETUNREACH:  "VPN",
		syscall.ECONNREFUSED: "operator block",
		syscall.ETIMEDOUT:    "operator.clients",
	} {
		err := explain(&net.OpError{Op: "dial", Err: os.NewSyscallError("connect", cause)})
		if !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
