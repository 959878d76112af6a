package configure

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/pgpkey"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/catalogue/serverconfig"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/node/source"
)

// expiryTimeout is for each request that the list needs.
const expiryTimeout = 5 * time.Second

var errNotAskedYet = errors.New(notAskedYet)

// lister makes the entries for what node.hcl and the image bring.
type lister struct {
	root   string
	log    *slog.Logger
	now    func() time.Time
	server server.Product
	image  node.Image
	reader reference.Reader

	config   *node.Config
	identity node.Identity
	online   bool           // it may use the network
	last     []expiry.Entry // of the same node.hcl
	// chain and clusterCAs are the node's own, as far as they can be read.
	chain, clusterCAs []*x509.Certificate
}

func newLister(o Options) *lister {
	return &lister{root: o.Root, log: o.Log, now: o.Now, server: o.Server, image: o.image(), reader: o.reader()}
}

// record leaves the list for the agent at the end of [Run], whether or not that has failed. It uses no network and
// returns no error, because it must neither delay nor fail a boot.
func (l *lister) record(ctx context.Context, document source.Document) {
	_ = os.Remove(filepath.Join(l.root, expiry.SnapshotPath)) // A reload may have changed that token, and a boot finds no file.
	l.write(ctx, l.list(ctx, document))
}

// RefreshExpiry makes the list of what expires again after [Renew]. It also asks for the dates that only other machines
// know. A failure is only logged.
func RefreshExpiry(ctx context.Context, o Options) {
	document, err := readDocument(o.Root)
	if err != nil {
		return // The node is not configured, which Renew reports.
	}
	l := newLister(o)
	l.online = true
	before := l.file(expiry.ConfigurePath)
	l.last, _ = expiry.Read(filepath.Join(o.Root, expiry.ConfigurePath)) // Without it, no earlier date is known.
	entries := l.list(ctx, document)
	reloadedMeanwhile := !slices.Equal(before, l.file(expiry.ConfigurePath))
	if !reloadedMeanwhile {
		l.write(ctx, entries)
	}
}

func (l *lister) write(ctx context.Context, entries []expiry.Entry) {
	if err := expiry.Write(filepath.Join(l.root, expiry.ConfigurePath), entries); err != nil {
		l.log.WarnContext(ctx, "cannot record what expires", "error", err)
	}
}

// list parses node.hcl anew, because [Run] replaces some references of its own copy with their values.
func (l *lister) list(ctx context.Context, document source.Document) []expiry.Entry {
	var err error
	if l.config, err = parse(l.image, document); err != nil {
		return nil
	}
	// If one of these is missing, the entries say so.
	l.identity, _ = readIdentity(l.root)
	l.chain, _ = l.certificates(ctx, node.Use{Key: "tls.cert", From: l.config.TLS.Cert})
	l.clusterCAs, _ = l.certificates(ctx, node.Use{Key: "tls.ca", From: l.config.TLS.CA})

	var entries []expiry.Entry
	sources := map[string][]node.Reference{} // by name, since a block can be repeated
	for _, u := range l.config.Uses() {
		name := u.Key
		if u.Seal != nil && u.Seal.Disabled {
			name = "disabled-" + name
		}
		if slices.Contains(undatedKeys, u.Key) || u.Key == expiry.ClientListenerName || slices.Contains(sources[name], u.From) {
			continue
		}
		sources[name] = append(sources[name], u.From)
		if n := len(sources[name]); n > 1 {
			name = fmt.Sprintf("%s-%d", name, n)
		}
		entries = append(entries, l.entries(ctx, name, u)...)
	}
	return slices.Concat(entries, l.clientListenerEntries(), l.storeCAs(), l.imageCA(), l.holdersKeys())
}

func (l *lister) entries(ctx context.Context, name string, u node.Use) []expiry.Entry {
	key, known := datedKeys[u.Key]
	if !known {
		key = datedKey{kind: expiry.Other, unknown: opaque}
	}
	e := expiry.Entry{Kind: key.kind, Name: name, ReadAtStart: key.readAtStart, Remedy: cmp.Or(key.remedy, replaceRemedy)}
	if lookUp := tokenLookups[u.Key]; lookUp != nil && l.online {
		return lookUp(l, ctx, e, u)
	}
	if key.unknown != "" {
		return []expiry.Entry{e.NoExpiry(key.unknown)}
	}
	if u.Key == "tls.cert" && l.config.TLS.Issuer != nil {
		return l.issuedEntries(ctx, e)
	}
	certs, err := l.certificates(ctx, u)
	switch {
	case errors.Is(err, errNotAskedYet):
		return []expiry.Entry{e.NoExpiry(notAskedYet)}
	case err != nil:
		return e.Unreadable(l.last, hints.Line(err), l.now())
	case key.kind == expiry.Certificate:
		return e.Chain(certs, l.clusterCAs, l.chain)
	case u.Key == "tls.ca":
		return e.Bundle(certs, l.chain)
	}
	return e.Bundle(certs, nil)
}

// certificates returns those that are in use, or else those at the source.
func (l *lister) certificates(ctx context.Context, u node.Use) ([]*x509.Certificate, error) {
	if inUse := datedKeys[u.Key].copy; inUse != nil {
		if content := inUse(l, u); len(content) > 0 {
			return certificates.Parse(content)
		}
	}
	if u.Key == "tls.cert" && l.config.TLS.Issuer != nil {
		return nil, errors.New("none has been issued")
	}
	reader := l.reader
	if _, remote := node.DestinationOf(u.From); remote {
		if !l.online {
			return nil, errNotAskedYet
		}
		reader = reader.WithCAs(certificates.Encode(l.clusterCAs))
		reader.Timeout = expiryTimeout
	}
	content, err := reader.Read(ctx, u.From, certificates.MaxFile)
	if err != nil {
		return nil, err
	}
	return certificatesBesideKey(content)
}

// certificatesBesideKey parses the certificates of a file that may contain their key too.
func certificatesBesideKey(content []byte) ([]*x509.Certificate, error) {
	blocks, _ := certificates.Blocks(content) // Parse reports the error.
	var certs []byte
	for _, block := range blocks {
		if block.Type == "CERTIFICATE" {
			certs = append(certs, pem.EncodeToMemory(&block.Block)...)
		}
	}
	if certs == nil {
		certs = content
	}
	return certificates.Parse(certs)
}

// issuedEntries describes a certificate that the node renews, and its issuers, which it does not.
func (l *lister) issuedEntries(ctx context.Context, e expiry.Entry) []expiry.Entry {
	e.Renews = true
	e.Remedy = renewalRemedy
	issuerRemedy := "renew this CA at the issuer"
	if l.config.TLS.ClusterIssuer() != nil {
		e.Remedy = "run `imagebuild certificate renew`, or `imagebuild certificate sign` if it has expired"
		issuerRemedy = "run `imagebuild certificate sign`, and then `imagebuild certificate renew --all`"
	}
	if len(l.chain) == 0 {
		return []expiry.Entry{e.ExpiryUnknown("no certificate of the issuer is in use")}
	}
	entries := e.Chain(l.chain, l.clusterCAs, l.chain)
	for i := 1; i < len(entries); i++ {
		entries[i].Remedy = issuerRemedy
	}
	if l.usesFallback(ctx) {
		entries[0].Note = expiry.FallbackNote
		// After a cold start, a cluster that is its own issuer needs the first renewal to leave the fallback.
		if l.online {
			entries[0].WarningAt = l.chain[0].NotBefore
		}
	}
	return append(entries, e.Cross(l.chain, l.clusterCAs)...)
}

// clientListenerEntries describes the certificate that the listener presents, wherever it comes from.
func (l *lister) clientListenerEntries() []expiry.Entry {
	block := l.config.ClientListener
	if block == nil {
		return nil
	}
	e := expiry.Entry{Kind: expiry.Certificate, Name: expiry.ClientListenerName,
		Remedy: "replace its files in the cluster's directory and run `imagebuild up`; without a directory, " + replaceRemedy}
	chain, err := certificates.Parse(l.file(render.SettingsDirectory(l.server) + "/" + serverconfig.ClientsCertFile))
	if err != nil {
		return []expiry.Entry{e.ExpiryUnknown("no certificate is in use")}
	}
	if isNodesOwn := len(l.chain) > 0 && chain[0].Equal(l.chain[0]); isNodesOwn {
		e.Remedy = "it is the node's own certificate, which clients refuse; `imagebuild node reload` tries again to get theirs, and shows why it cannot"
		e = e.Until(chain[0].NotBefore, chain[0].NotAfter)
		e.WarningAt = chain[0].NotBefore
		e.CriticalAt = chain[0].NotBefore
		return []expiry.Entry{e}
	}
	if block.ACME != nil {
		e.Renews = true
		e.Remedy = renewalRemedy
	}
	return e.Chain(chain, nil, nil)
}

func (l *lister) usesFallback(ctx context.Context) bool {
	if l.config.TLS.Fallback == nil {
		return false
	}
	fallback, err := l.certificates(ctx, node.Use{From: l.config.TLS.Fallback.Cert})
	return err == nil && fallback[0].Equal(l.chain[0])
}

func (l *lister) storeCAs() []expiry.Entry {
	if l.config.Snapshot == nil {
		return nil
	}
	var entries []expiry.Entry
	for _, sink := range l.config.Snapshot.Sinks {
		cas, err := certificates.Parse(sink.CA())
		if err != nil {
			continue // The sink has none, since Parse checks them.
		}
		e := expiry.Entry{Name: "snapshot.sink.ca_pem/" + sink.Name(), Remedy: "add the store's new CA to ca_pem in node.hcl"}
		entries = append(entries, e.Bundle(cas, nil)...)
	}
	return entries
}

func (l *lister) imageCA() []expiry.Entry {
	cas, err := certificates.Parse(l.file(reference.ConfigServerCAPath))
	if err != nil {
		return nil // The image has none, since the bake checks them.
	}
	e := expiry.Entry{Name: "image.node_config_ca", Remedy: "bake an image with the new CA, and roll it out"}
	return e.Bundle(cas, nil)
}

func (l *lister) holdersKeys() []expiry.Entry {
	if l.config.Bootstrap == nil {
		return nil
	}
	var entries []expiry.Entry
	for _, share := range l.config.Bootstrap.Shares {
		key, _ := base64.StdEncoding.DecodeString(share.PGP) // Parse has checked it.
		end := pgpkey.Expires(key)
		if end.IsZero() {
			continue
		}
		entries = append(entries, expiry.Entry{
			Kind: expiry.Key, Name: "bootstrap.share.pgp/" + share.Name, Expires: end.UTC(), Spare: true,
			Note:   "an expired key still decrypts its share",
			Remedy: "have the holder extend the key before it is used for another cluster",
		})
	}
	return entries
}
