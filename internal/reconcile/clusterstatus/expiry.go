package clusterstatus

import (
	"crypto/x509"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/operate/expiryreport"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// listExpiry asks for nothing, because a destroyed cluster needs no renewal before its restore.
func (c *collector) listExpiry() expiryreport.List {
	l := expiryreport.List{Asked: len(c.view.Nodes), Now: c.Time}
	l.Add("this machine", expiry.Evaluate(c.ownExpiryDates(), c.Time))
	for _, n := range c.view.Select(clusterdir.Node.Answers) {
		l.Add(n.Name, n.Status.Expiring(c.Time))
	}
	for _, e := range l.Entries {
		if !e.Expires.IsZero() {
			c.Expiry = append(c.Expiry, Ending{e.Entry, e.Nodes})
		}
	}
	slices.SortStableFunc(c.Expiry, func(a, b Ending) int { return a.Expires.Compare(b.Expires) })
	return l
}

func (c *collector) checkExpiry() {
	l := c.listExpiry()
	for _, e := range l.Due() {
		c.ask(l.Sentence(e) + ": " + e.Remedy)
	}
	for _, e := range l.Entries {
		if e.State == expiry.Unknown && !e.Expected && c.State == Serving {
			c.ask(fmt.Sprintf("No end date is known for %s on %s: %s.", e.Name, l.Where(e), e.Unknown), c.run.Dir.Command("node status", "--expiry"))
		}
	}
}

// ownExpiryDates lists the directory's CAs, and the certificate of a person who cannot issue their own.
func (c *collector) ownExpiryDates() (entries []expiry.Entry) {
	for _, e := range []expiry.Entry{
		{Name: clusterdir.ClusterCA, Remedy: "change the CA (see imagebuild help change-root-ca)"},
		{Name: clusterdir.OperatorCA, Remedy: "change the root CA, which replaces this one too (see imagebuild help change-root-ca)"},
	} {
		cas, _, err := pki.ReadCertificates(c.run.Dir.Path(e.Name))
		if err != nil {
			c.cannot(e.Name+" cannot be read", err)
			continue
		}
		entries = append(entries, e.Bundle(cas, nil)...)
	}
	if ca := derived.FactsOf(c.run).Cross(c.run.Dir).FirstToExpire(); ca != nil {
		e := expiry.Entry{Name: keys.CrossFolder, Remedy: expiry.CrossRemedy}
		entries = append(entries, e.Bundle([]*x509.Certificate{ca}, nil)...)
	}
	if _, role := c.run.Access.Person(); role == operator.Admin || c.view.Session == nil {
		return entries
	}
	for _, e := range c.view.Session.Expiring() {
		e.Remedy = "an admin renews it with `" + c.up() + "`"
		entries = append(entries, e)
	}
	return entries
}
