package clusterstatus

import (
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/operate/expiryreport"
	"github.com/strongroom/strongroom/internal/operate/pki"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
)

// checkOverdue comes before the nodes' findings, most of which follow from it.
func (c *collector) checkOverdue(ctx context.Context) {
	c.Tasks = append(c.Tasks, c.view.RecognitionTasks(c.run.Dir)...)
	if overdue := comparison.Overdue(ctx, c.run, c.view); overdue != "" && len(c.view.Select(clusterdir.Node.Answers)) > 0 {
		c.ask("An admin must renew what has expired. "+overdue, c.up())
	}
}

// remindOfClients is no task, because nothing here shows which copy of the root CA the clients have.
func (c *collector) remindOfClients() {
	end := keys.PastRenewals(c.run.Dir).RootEnd
	if end.Sub(c.Time).Abs() > 90*expiry.Day {
		return
	}
	text := "a copy of " + clusterdir.ClusterCA + " from before its renewal is valid only until " + end.UTC().Format(time.DateOnly)
	c.Warnings = append(c.Warnings, Warning{Warning: operator.Warning{Text: text, Topic: "renew-ca"}, On: []string{"the clients"}})
}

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
	c.remindOfClients()
	l := c.listExpiry()
	for _, e := range l.Due() {
		if isRenewedByUp(e.Entry) {
			e.Remedy = c.renewalRemedy()
		}
		if e.Name == "image.packages" {
			e.Remedy = "an admin takes the present packages with `" + c.up("--update") + "`"
		}
		c.ask(l.Sentence(e) + ": " + e.Remedy)
	}
	for _, e := range l.Entries {
		if e.State == expiry.Unknown && !e.Expected && c.State == Serving {
			c.ask(fmt.Sprintf("No end date is known for %s on %s: %s.", e.Name, l.Where(e), e.Unknown), c.run.Dir.Command("node status", "--expiry"))
		}
	}
}

// isRenewedByUp finds the nodes' entries for the directory's CAs, whose own remedies are for clusters without a directory.
func isRenewedByUp(e expiry.Entry) bool {
	return e.Name == "tls.ca" || e.Name == "operator.ca" || strings.HasPrefix(e.Name, "role/")
}

func (c *collector) renewalRemedy() string { return "an admin renews it with `" + c.up() + "`" }

// ownExpiryDates lists the directory's CAs, and the certificate of a person who cannot issue their own.
func (c *collector) ownExpiryDates() (entries []expiry.Entry) {
	for _, name := range []string{clusterdir.ClusterCA, clusterdir.OperatorCA} {
		e := expiry.Entry{Name: name, Remedy: c.renewalRemedy()}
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
		e.Remedy = c.renewalRemedy()
		entries = append(entries, e)
	}
	return entries
}
