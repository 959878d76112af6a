package configure

import (
	"context"
	"crypto/x509"
	"io"
	"log/slog"
	"net/netip"
	"time"

	"github.com/strongroom/strongroom/internal/base/fetch"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/firewall"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/node/source"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// Options describe the machine and its image. Nothing in this package changes them.
type Options struct {
	Root        string         // "/" on a node
	Credentials string         // $CREDENTIALS_DIRECTORY
	RootCAs     *x509.CertPool // trusted for https references; nil: those of the image
	Network     fetch.Fetcher  // for node.hcl; its Allow is replaced by the firewall's
	Server      server.Product // of the baseline's profile
	Baked       render.Baked   // parameters of the image
	Memory      func() uint64  // of the machine, in bytes; nil or 0: the server's garbage collector is not tuned
	Firewall    firewall.Firewall
	Interfaces  *Interfaces                       // nil: the host's network is not hostcheck's to set up
	Accept      func([]netip.Prefix) error        // makes the kernel accept packets to virtual IP addresses
	Resolve     func(addr string) (string, error) // expands a go-sockaddr template
	Issue       IssueFunc
	// Secret reads from the secret stores of clouds.
	Secret func(context.Context, string) ([]byte, error)
	// Release reads the version of a server's program; nil: release.OfProgram.
	Release func(path string) (release.Version, error)
	Now     func() time.Time
	Random  io.Reader
	Log     *slog.Logger
}

// IssueFunc has a certificate issued that is valid for all names, for a new key. The reader trusts the cluster's CAs too.
type IssueFunc func(ctx context.Context, issuer node.Issuer, reader reference.Reader, names []string) (cert []byte, key reference.Secret, err error)

func (o Options) sources() *source.Sources {
	network := o.Network
	network.Allow = o.Firewall.Allow
	return &source.Sources{Root: o.Root, Credentials: o.Credentials, MetadataEgress: o.Baked.MetadataEgress, Fetcher: network, Log: o.Log}
}

func parse(image node.Image, d source.Document) (*node.Config, error) {
	return node.Parse(d.Source, d.Content, image)
}

func (o Options) image() node.Image {
	return o.Baked.Image(o.Server.ID)
}

func (o Options) reader() reference.Reader {
	return reference.Reader{Credentials: o.Credentials, Root: o.Root, RootCAs: o.RootCAs, Secret: o.Secret}
}
