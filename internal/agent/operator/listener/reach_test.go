package listener_test

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/listener"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// relabelled is a socket on loopback whose connections report other addresses.
type relabelled struct {
	net.Listener
	from, to string
}

func (r relabelled) Accept() (net.Conn, error) {
	c, err := r.Listener.Accept()
	return relabelledConn{c, r.from, r.to}, err
}

type relabelledConn struct {
	net.Conn
	from, to string
}

func (c relabelledConn) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(c.from))
}

func (c relabelledConn) LocalAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(c.to))
}

func TestOnlyAValidClientOnAnotherMachineReachesTheNode(t *testing.T) {
	site, n, _ := counting(t)
	n.Stop()
	for _, tt := range []struct {
		from, to string
		expired  bool
		want     uint64
	}{
		{"192.0.2.9:40000", "192.0.2.1:9811", false, 1},
		{"[2001:db8::9]:40000", "[2001:db8::1]:9811", false, 1},
		{"192.0.2.9:40000", "192.0.2.1:9811", true, 0},
		{"192.0.2.1:40000", "192.0.2.1:9811", false, 0},
		{"[::ffff:192.0.2.1]:40000", "192.0.2.1:9811", false, 0},
		{"127.0.0.2:40000", "192.0.2.1:9811", false, 0},
		{"[::1]:40000", "[::1]:9811", false, 0},
	} {
		now := time.Now()
		if tt.expired {
			now = now.Add(2 * time.Hour)
		}
		counters := filepath.Join(t.TempDir(), "counters")
		l := must.Get(listener.New(listener.Options{Directory: n.Directory, Socket: n.Socket, Counters: counters,
			Node: func() (operator.Node, error) { return here, nil }, Now: func() time.Time { return now.Add(time.Minute) },
			Log: slog.New(slog.DiscardHandler)}))
		socket := must.Get(net.Listen("tcp", "127.0.0.1:0"))
		n.Address = socket.Addr().String()
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- l.Serve(ctx, relabelled{socket, tt.from, tt.to}) }()

		_, err := site.Client(n, operator.Reader).Hello(ctx)
		stop()
		if err := <-ended; err != nil {
			t.Fatal(err)
		}
		if got := must.Get(operator.ReadCounters(counters)).Reached; got != tt.want || (err != nil) != tt.expired {
			t.Errorf("%+v: got the count %d and the error %v", tt, got, err)
		}
	}
}
