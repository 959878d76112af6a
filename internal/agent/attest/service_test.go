package attest_test

import (
	"bytes"
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/agent/attest/attesttest"
	"github.com/strongroom/strongroom/internal/base/hints"
)

func listen(t *testing.T) (*net.UnixListener, string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "attest")
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l, path
}

func TestServe(t *testing.T) {
	l, path := listen(t)
	tpm := attesttest.New(t)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	refuse := errors.New("the TPM is busy")
	go func() {
		ended <- attest.Serve(ctx, l, time.Hour, attest.Service{Attest: func(nonce attest.Hex, report []byte) ([]byte, error) {
			if len(report) == 0 {
				return nil, refuse
			}
			d, err := attest.Quote(tpm, nonce, report)
			if err != nil {
				return nil, err
			}
			return d.Marshal()
		}})
	}()
	text, err := attest.Request(t.Context(), path, nonce, []byte("{}"))
	if err != nil {
		t.Fatal(err)
	}
	d, err := attest.Parse(text)
	if err != nil || !bytes.Equal(d.Nonce, nonce) || string(d.Report) != "{}" {
		t.Errorf("answered %s, error %v", text, err)
	}
	if _, err := attest.Request(t.Context(), path, nonce, nil); err == nil || hints.Render(err) != refuse.Error() {
		t.Errorf("the refusal came as %v", err)
	}
	// Garbage is answered, and the next question too.
	conn, err := net.Dial("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Write([]byte("garbage")); err != nil {
		t.Fatal(err)
	}
	answer := make([]byte, 1000)
	n, err := conn.Read(answer)
	if err != nil || !strings.Contains(string(answer[:n]), "error") {
		t.Errorf("garbage is answered with %q, error %v", answer[:n], err)
	}
	conn.Close()
	if _, err := attest.Request(t.Context(), path, nonce, []byte("{}")); err != nil {
		t.Error(err)
	}
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	if _, err := attest.Request(t.Context(), path, nonce, []byte("{}")); err == nil {
		t.Error("somebody answers after the end")
	}
}

func TestServeEndsWhenNobodyAsks(t *testing.T) {
	l, _ := listen(t)
	if err := attest.Serve(t.Context(), l, time.Millisecond, attest.Service{}); err != nil {
		t.Error(err)
	}
}

func TestServeIdentifiesTheTPM(t *testing.T) {
	l, path := listen(t)
	tpm := attesttest.New(t)
	attesttest.Define(t, tpm, attest.IndexRSA, []byte("certificate"))
	identify := func(c *attest.Challenge) (attest.Identity, error) { return attest.Identify(tpm, c) }
	go func() { _ = attest.Serve(t.Context(), l, time.Hour, attest.Service{Identify: identify}) }()
	got, err := attest.RequestIdentity(t.Context(), path, nil)
	want := attest.Identity{Virtual: true, Certificates: []attest.Certificate{{Index: attest.IndexRSA, Content: []byte("certificate")}}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
	for want, c := range map[string]attest.Challenge{
		"no supported endorsement key": {Index: 1},
		"1 to 256 bytes":               {Index: attest.IndexECC, Credential: []byte{1}, Seed: make([]byte, 257)},
		"cannot decrypt":               {Index: attest.IndexECC, Credential: []byte{1}, Seed: []byte{1}},
	} {
		for range 4 { // A TPM has room for three keys and three sessions, so this finds a leak.
			if _, err := attest.RequestIdentity(t.Context(), path, &c); err == nil || !strings.Contains(hints.Render(err), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	}
}

// systemd starts the service for the first request, which can take long on a busy node.
func TestRequestWaitsForASlowServiceOnlyIfItsCallerHasTime(t *testing.T) {
	t.Parallel()
	l, path := listen(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	answered := make(chan error, 1)
	go func() {
		_, err := attest.Request(ctx, path, nonce, nil)
		answered <- err
	}()

	_, err := attest.Request(t.Context(), path, nonce, nil)
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("without a deadline: got %v, want a timeout", err)
	}
	time.Sleep(time.Second)
	go func() {
		_ = attest.Serve(ctx, l, time.Hour, attest.Service{Attest: func(attest.Hex, []byte) ([]byte, error) { return nil, nil }})
	}()
	if err := <-answered; err != nil {
		t.Errorf("with a deadline of a minute: %v", err)
	}
}
