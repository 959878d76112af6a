package servertest

import (
	"cmp"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
)

// DevOptions are the settings of a server in development mode. All are optional.
type DevOptions struct {
	Address      string // HOST:PORT; the default is a reserved port of 127.0.0.1
	Token        string // the root token; the default is "root"
	TLSDirectory string // switches TLS on; the server writes its certificates there
}

// Dev starts a server that keeps its data in memory, and waits until it accepts the root token.
func Dev(t testing.TB, binary string, o DevOptions) *Server {
	t.Helper()
	if o.Address == "" {
		o.Address = porttest.Address(t, "127.0.0.1")
	}
	o.Token = cmp.Or(o.Token, "root")
	host, _, err := net.SplitHostPort(o.Address)
	must.NoError(t, err)
	command := exec.Command(binary, "server", "-dev", "-dev-no-store-token", "-dev-root-token-id="+o.Token,
		"-dev-listen-address="+o.Address)
	if o.TLSDirectory != "" {
		command.Args = append(command.Args, "-dev-tls", "-dev-tls-cert-dir="+o.TLSDirectory)
		if host != "127.0.0.1" {
			command.Args = append(command.Args, "-dev-tls-san="+host)
		}
	}
	s := &Server{Process: Launch(t, command), Client: NewClient("http://"+o.Address, nil)}
	s.AwaitOutput(t, "Root Token:")
	if o.TLSDirectory != "" {
		s.Client = NewClient("https://"+o.Address, readDevCA(t, o.TLSDirectory))
	}
	s.Token = o.Token
	s.AwaitServing(t)
	return s
}

func readDevCA(t testing.TB, directory string) []byte {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(directory, "*-ca.pem"))
	must.NoError(t, err)
	if len(found) != 1 {
		t.Fatalf("want one CA certificate in %s, found %q", directory, found)
	}
	ca, err := os.ReadFile(found[0])
	must.NoError(t, err)
	return ca
}
