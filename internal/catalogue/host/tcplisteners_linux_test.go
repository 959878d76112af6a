package host

import (
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// The kernel must list every listener before the first connection, also if they need many reads.
func TestListenersOfThisKernelAmongConnections(t *testing.T) {
	var want []Listener
	for _, address := range slices.Repeat([]string{"127.0.0.1", "::1"}, 40) {
		listener, err := net.Listen("tcp", net.JoinHostPort(address, "0"))
		if err != nil && address == "::1" {
			continue // This machine has no IPv6.
		}
		must.NoError(t, err)
		defer listener.Close()
		conn := must.Get(net.Dial("tcp", listener.Addr().String()))
		defer conn.Close()
		want = append(want, Listener{"tcp", address, uint16(listener.Addr().(*net.TCPAddr).Port), uint32(os.Geteuid())})
	}
	var got []Listener
	for _, name := range []string{"tcp", "tcp6"} {
		if table, err := os.Open("/proc/self/net/" + name); err == nil {
			defer table.Close()
			got = append(got, must.Get(parseTCPListeners(table))...)
		}
	}
	for _, listener := range want {
		if !slices.Contains(got, listener) {
			t.Errorf("%v is missing", listener)
		}
	}
}

func TestTCPTableIsReadUpToTheFirstConnection(t *testing.T) {
	const (
		listener   = "0: 00000000:2008 00000000:0000 0A 0:0 0:0 0 999 0 1\n"
		connection = "1: 0100007F:9C40 0100007F:2008 01 0:0 0:0 0 0 0 3\n"
	)
	thenFails := func(text string) io.Reader {
		return io.MultiReader(strings.NewReader(socketHeader+text), iotest.ErrReader(errors.New("read too far")))
	}
	got, err := parseTCPListeners(thenFails(listener + connection))
	if err != nil || !slices.Equal(got, []Listener{{"tcp", "0.0.0.0", 8200, 999}}) {
		t.Errorf("%v, %v", got, err)
	}
	if _, err := parseTCPListeners(thenFails(listener)); err == nil {
		t.Error("a failed read passes for the end of the listeners")
	}
	for good, bad := range map[string]string{"0A": "XX", "00000000:2008": "00:2008", ":2008": "", "999": "-1", " 0:0 0:0 0": ""} {
		line := strings.Replace(listener, good, bad, 1)
		if _, err := parseTCPListeners(strings.NewReader(socketHeader + line)); err == nil {
			t.Errorf("%q is accepted", line)
		}
	}
}
