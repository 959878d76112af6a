package nodeclient

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/nodekey"
)

var errUnverified = errors.New("cannot verify the node")

// wrongDates is the reason for a node that is new to the context, and whose certificate is valid at another time.
type wrongDates struct{ error }

func (e wrongDates) Unwrap() error { return e.error }

// HasOnlyWrongDates reports whether a request has failed only for lack of [Session.AcceptExpired].
func HasOnlyWrongDates(err error) bool { return errors.As(err, new(wrongDates)) }

// verify accepts a node whose key is endorsed by a valid certificate of the cluster's CA for its address, or whose key
// the context knows. A known key counts at any address, because a node keeps its key when its address changes.
func (s *Session) verify(address string, chain []*x509.Certificate) error {
	s.presented.Store(address, chain)
	onlyDates, why := s.certified(address, chain)
	if why == nil || s.expects(address, chain) {
		return nil
	}
	key, known := nodekey.Fingerprint(chain[0]), s.entries()
	if s.knows(key) {
		s.notice("%s is recognized by its own key, and not by its certificate: %s", address, brief(why))
		return nil
	}
	if onlyDates && s.AcceptExpired {
		s.notice("%s is accepted although its certificate is not valid now", address)
		return nil
	}
	hint := "compare the key " + key + " with the node's console, and run imagebuild node context trust"
	if onlyDates {
		hint = "check this computer's clock; if it is right, " + hint + "; or run imagebuild node status --accept-expired, which saves the key"
	} else if errors.Is(why, nodekey.ErrNoCertificate) {
		hint += "; a new physical machine needs only imagebuild certificate sign --serial"
	} else if errors.As(why, new(x509.HostnameError)) {
		hint = "use a name of the certificate as the node's address, or with imagebuild node context set --server-name; or " + hint
	}
	hadOtherKey := slices.ContainsFunc(known, func(e Entry) bool { return e.Address == address && e.Key != "" })
	if hadOtherKey {
		why = fmt.Errorf("%w, and its key is not the one that this address had before", why)
	} else if onlyDates {
		why = wrongDates{why}
	}
	return hints.With(fmt.Errorf("%w: %w", errUnverified, why), hint)
}

// certified returns the reason why no valid certificate of the cluster's CA endorses a node's key, or nil. onlyDates
// says that the certificate is valid at another time.
func (s *Session) certified(address string, chain []*x509.Certificate) (onlyDates bool, why error) {
	endorser, why := nodekey.Endorser(chain)
	if why != nil {
		return false, why
	}
	host, _, _ := net.SplitHostPort(address)
	if name := s.context.ServerName; name != "" && endorser[0].VerifyHostname(name) == nil {
		host = name
	}
	if why = certificates.VerifyAt(endorser, s.clusterCA, host, time.Now()); why == nil {
		return false, nil
	}
	return certificates.VerifyAtAnyDate(endorser, s.clusterCA, host) == nil, why
}

func (s *Session) knows(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Contains(s.context.Moved, key) ||
		slices.ContainsFunc(s.context.Nodes, func(e Entry) bool { return e.Key == key })
}

// brief leaves out the current time, which x509 quotes, so that the same reason gives the same notice.
func brief(err error) string {
	if invalid, ok := err.(x509.CertificateInvalidError); ok && invalid.Reason == x509.Expired {
		return "it has expired or is not valid yet"
	}
	return err.Error()
}

// learn saves the key and the id of a node that [Session.verify] has accepted.
func (s *Session) learn(address, key, nodeID string) {
	s.names.SetID(address, nodeID)
	wasKnown := s.knows(key)
	for _, e := range s.entries() {
		switch {
		case e.Address == address && e.Key != "" && e.Key != key && !wasKnown:
			s.notice("%s has another key than before, which is usual for a replaced node", address)
		case e.Address != address && e.Key == key:
			s.notice("%s is the node that was known as %s", address, e.Address)
		}
	}
	s.remember(func(c *Context) {
		// A node that the user names for the first time stays in the context for as long as it is a member.
		isNew := !slices.ContainsFunc(c.Nodes, func(e Entry) bool {
			return e.Address == address || e.Key == key && !e.Discovered
		})
		// Two nodes may have swapped their addresses, so a displaced key is not forgotten.
		if e := c.Entry(address); e.Key != "" && e.Key != key && wasKnown {
			c.Moved = append(c.Moved, e.Key)
		}
		c.Moved = slices.DeleteFunc(c.Moved, func(moved string) bool { return moved == key })
		e := c.Entry(address)
		e.Key, e.NodeID, e.Discovered = key, nodeID, e.Discovered || isNew
		c.Nodes = slices.DeleteFunc(c.Nodes, func(e Entry) bool { return e.Key == key && e.Address != address })
	})
}
