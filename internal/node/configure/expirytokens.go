package configure

import (
	"cmp"
	"context"
	"crypto/tls"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/vault"
)

// tokenLookups ask for the date of a token. They send it only where the server sends it, and trust only the same CAs.
var tokenLookups = map[string]func(*lister, context.Context, expiry.Entry, node.Use) []expiry.Entry{
	"seal.token":         (*lister).transitToken,
	consulKeys + "token": (*lister).consulToken,
}

func (l *lister) transitToken(ctx context.Context, e expiry.Entry, u node.Use) []expiry.Entry {
	file := func(option string) []byte { return l.sealFile(node.Use{Seal: u.Seal, Option: option}) }
	options := l.foreignServer(file("tls_ca_cert"), file("tls_client_cert"), file("tls_client_key"))
	options.Address = u.Seal.Options["address"]
	options.ServerName = u.Seal.Options["tls_server_name"]
	e.Renews = u.Seal.Options["disable_renewal"] != "true"
	ask := func(path string, out any) error {
		request := vault.Request{Path: path, Token: file("token"), Namespace: u.Seal.Options["namespace"]}
		return vault.New(options).Do(ctx, request, out)
	}
	return e.VaultToken(ask, l.lastOfToken(e.Name, l.sealPath(u)), l.now())
}

func (l *lister) consulToken(ctx context.Context, e expiry.Entry, u node.Use) []expiry.Entry {
	consul := l.config.Server.Top().Block(settings.Consul)
	file := func(key string) []byte { return l.settingFile(node.Use{Setting: consul.Get(key)}) }
	address := consul.Text("address")
	if address == "" {
		return []expiry.Entry{e.NoExpiry("node.hcl does not contain Consul's address")}
	}
	options := l.foreignServer(file("tls_ca_file"), file("tls_cert_file"), file("tls_key_file"))
	options.Address = address
	// Consul's client uses TLS if either the address or the scheme says so.
	if !strings.HasPrefix(address, "https://") {
		options.Address = cmp.Or(consul.Text("scheme"), "http") + "://" + strings.TrimPrefix(address, "http://")
	}
	ask := func(path string, out any) error {
		request := vault.Request{Path: path, Header: http.Header{"X-Consul-Token": {string(file("token"))}}}
		return vault.New(options).Do(ctx, request, out)
	}
	return e.ConsulToken(ask, l.lastOfToken(e.Name, l.settingPath(u)), l.now())
}

// lastOfToken returns a token's last entries, unless a renewal has replaced its file since.
func (l *lister) lastOfToken(name, path string) []expiry.Entry {
	last := expiry.Named(l.last, name)
	file, err := os.Stat(filepath.Join(l.root, path))
	if err != nil || len(last) == 0 || file.ModTime().After(last[0].Checked) {
		return nil
	}
	return last
}

// foreignServer returns a client's options for TLS files, each of which may be empty.
func (l *lister) foreignServer(ca, cert, key []byte) vault.Options {
	options := vault.Options{CAs: certificates.Pool(ca), Foreign: true, Timeout: expiryTimeout}
	if len(ca) == 0 {
		options.CAs = l.reader.WithCAs(nil).RootCAs // those of the image
	}
	if pair, err := tls.X509KeyPair(cert, key); err == nil {
		options.Certificate = func() (*tls.Certificate, error) { return &pair, nil }
	}
	return options
}
