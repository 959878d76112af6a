package rehearse

import (
	"io"
	"net"
)

// relay joins each connection to one that it dials, until the listener is closed.
func relay(listener net.Listener, dial func() (net.Conn, error)) {
	for {
		accepted, err := listener.Accept()
		if err != nil {
			return
		}
		go func() {
			defer accepted.Close()
			if dialed, err := dial(); err == nil {
				splice(accepted, dialed)
			}
		}()
	}
}

// splice copies in both directions, and closes both connections when one of them ends.
func splice(a, b net.Conn) {
	forward := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		to.Close()
		from.Close()
	}
	go forward(a, b)
	forward(b, a)
}
