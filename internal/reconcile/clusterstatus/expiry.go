package clusterstatus

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/operate/expiryreport"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

func (s *collector) lookAtEndDates() {
	l := expiryreport.List{Asked: len(s.view.Nodes), Now: s.Time}
	l.Add("this machine", expiry.Evaluate(s.ownEndDates(), s.Time))
	for _, n := range s.view.Select(clusterdir.Node.Answers) {
		l.Add(n.Name, n.Status.Expiring(s.Time))
	}
	for _, e := range l.Due() {
		s.ask(l.Sentence(e) + ": " + e.Remedy)
	}
	for _, e := range l.Entries {
		if e.State == expiry.Unknown && !e.Expected && s.State == Serving {
			s.ask(fmt.Sprintf("No end date is known for %s on %s: %s.", e.Name, l.Where(e), e.Unknown), s.withContext("node", "status", "--expiry"))
		}
		if !e.Expires.IsZero() {
			s.Expiry = append(s.Expiry, Ending{e.Entry, e.Nodes})
		}
	}
	slices.SortStableFunc(s.Expiry, func(a, b Ending) int { return a.Expires.Compare(b.Expires) })
}

// ownEndDates lists the directory's CAs, and the certificate of a person who cannot issue their own.
func (s *collector) ownEndDates() (entries []expiry.Entry) {
	for _, e := range []expiry.Entry{
		{Name: clusterdir.ClusterCA, Remedy: "change the CA as docs/guides/certificates.md describes"},
		{Name: clusterdir.OperatorCA, Remedy: "change the CA as docs/guides/operator-access.md describes"},
	} {
		cas, _, err := pki.ReadCertificates(s.run.Dir.Path(e.Name))
		if err != nil {
			s.cannot(e.Name+" cannot be read", err)
			continue
		}
		entries = append(entries, e.Bundle(cas, nil)...)
	}
	if _, role := s.run.Access.Person(); role == operator.Admin || s.view.Session == nil {
		return entries
	}
	for _, e := range s.view.Session.Expiring() {
		e.Remedy = "an admin renews it with `" + s.up() + "`"
		entries = append(entries, e)
	}
	return entries
}
