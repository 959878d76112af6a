package pxe

import (
	"bytes"
	"context"
	"log/slog"
	"net"
	"testing"
	"testing/fstest"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func serveTFTP(t testing.TB, files fstest.MapFS) net.Addr {
	t.Helper()
	listen := func() (net.PacketConn, error) { return net.ListenPacket("udp4", "127.0.0.1:0") }
	conn, err := listen()
	must.NoError(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		TFTP{Files: files, Listen: listen, Log: slog.New(slog.DiscardHandler)}.Serve(ctx, conn)
	}()
	t.Cleanup(func() { cancel(); <-done })
	return conn.LocalAddr()
}

// ask sends a read request, and returns a function that receives the next packet.
func ask(t *testing.T, server net.Addr, name string) func() string {
	conn, err := net.ListenPacket("udp4", "127.0.0.1:0")
	must.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	_, err = conn.WriteTo([]byte("\x00\x01"+name+"\x00octet\x00"), server)
	must.NoError(t, err)
	return func() string {
		buffer := make([]byte, largestPacket)
		must.NoError(t, conn.SetReadDeadline(time.Now().Add(time.Minute)))
		length, _, err := conn.ReadFrom(buffer)
		must.NoError(t, err)
		return string(buffer[:length])
	}
}

func TestOnlyRegularFilesAreServed(t *testing.T) {
	server := serveTFTP(t, fstest.MapFS{"dir/file": {Data: []byte("content")}})
	for _, name := range []string{"", ".", "dir", "dir/../dir/file", "../file", "missing"} {
		if got := ask(t, server, name)(); got[1] != tftpError {
			t.Errorf("%q: got %q", name, got)
		}
	}
}

func TestLostBlockIsSentAgain(t *testing.T) {
	receive := ask(t, serveTFTP(t, fstest.MapFS{"file": {Data: []byte("content")}}), "file")
	for range 2 {
		if got := receive(); got != "\x00\x03\x00\x01content" {
			t.Errorf("got %q", got)
		}
	}
}

const usualRequest = "\x00\x01boot.efi\x00octet\x00tsize\x000\x00blksize\x001468\x00"

func FuzzParseRequest(f *testing.F) {
	f.Add([]byte(usualRequest))
	f.Add([]byte("\x00\x01\x00\x00"))
	f.Fuzz(func(t *testing.T, packet []byte) {
		r, err := parseRequest(packet)
		if err != nil {
			return
		}
		if block, _ := r.negotiate(1); block < 8 || block > tftpBlock {
			t.Errorf("a block of %d bytes", block)
		}
	})
}

func BenchmarkParseRequestWithManyOptions(b *testing.B) {
	packet := append([]byte(usualRequest), bytes.Repeat([]byte("timeout\x005\x00"), 100)...)
	for b.Loop() {
		_, err := parseRequest(packet)
		must.NoError(b, err)
	}
}
