package certify

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/macaddress"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// This file recognises new nodes by the serial numbers of their machines. A serial number serves as a password: a node
// reveals it only to an operator, the operator never sends it, and whoever answers at an address has one try.

// minSerial is one less than the length of the shortest usual form, Dell's service tag.
const minSerial = 6

const consoleHint = "read the key on the node's console instead, and run imagebuild certificate sign --trust KEY"

// ParseSerials returns the serial numbers in upper case. It refuses those that a stranger on the network would know.
func ParseSerials(typed []string) ([]string, error) {
	containsUUID := regexp.MustCompile(`([0-9A-F][ -]?){32}`).MatchString
	var serials []string
	for _, text := range typed {
		serial := strings.ToUpper(strings.TrimSpace(text))
		switch {
		case len(serial) < minSerial, names.IsPlaceholderSerial(serial):
			return nil, hints.With(fmt.Errorf("anybody could guess the serial number %q", text),
				"pass the serial number of the machine's board, or "+consoleHint)
		case containsUUID(serial), isMAC(serial):
			return nil, hints.With(fmt.Errorf("%q is a UUID or a MAC address, which a machine broadcasts when it boots", text), consoleHint)
		case slices.Contains(serials, serial):
			return nil, fmt.Errorf("the serial number %q is given twice", text)
		}
		serials = append(serials, serial)
	}
	return serials, nil
}

// isMAC requires separators, because a serial number may consist of twelve digits.
func isMAC(text string) bool {
	_, err := macaddress.Parse(text)
	return err == nil && strings.ContainsAny(text, ":-.")
}

// claim is what the machine at an address has said about itself.
type claim struct {
	node   *nodeclient.Node
	key    string // its fingerprint; empty if the context can verify the node
	serial string // empty unless it is an expected one
	silent bool   // it has stated no serial number at all
}

// Recognise waits for the machines with the serial numbers of [ParseSerials], and makes their session accept their keys.
// It accepts none if a machine is missing, or if a node that cannot be verified states anything else.
func (s Signer) Recognise(ctx context.Context, session *nodeclient.Session, nodes []*nodeclient.Node, serials []string, patience time.Duration) error {
	claims, err := s.awaitClaims(ctx, nodes, serials, patience)
	if err != nil {
		return err
	}
	for _, c := range claims {
		if c.key == "" {
			continue
		}
		if err := session.ExpectKey(c.key); err != nil {
			return err
		}
		s.Say(fmt.Sprintf("%s is the machine %s.", c.node.Address, c.serial))
	}
	return nil
}

// awaitClaims never asks an address again that has answered.
func (s Signer) awaitClaims(ctx context.Context, nodes []*nodeclient.Node, serials []string, patience time.Duration) ([]claim, error) {
	var claims []claim
	missing := slices.Clone(serials)
	obstacles := map[*nodeclient.Node]error{}
	ask := func(ctx context.Context, n *nodeclient.Node) (claim, error) { return askClaim(ctx, n, serials) }
	for range wait.Every(pace).For(patience).Attempts(ctx) {
		outcomes := nodeclient.Each(ctx, nodes, ask)
		nodes = nil
		for _, o := range outcomes {
			if o.Err != nil {
				if obstacles[o.Node] == nil {
					s.Say("Waiting for " + o.Node.Address + ": " + page.Printable(operator.ErrorOf(o.Err).Message))
				}
				obstacles[o.Node] = o.Err
				nodes = append(nodes, o.Node)
				continue
			}
			if err := o.Result.check(claims); err != nil {
				return nil, err
			}
			claims = append(claims, o.Result)
			missing = slices.DeleteFunc(missing, func(serial string) bool { return serial == o.Result.serial })
		}
		if len(missing) == 0 {
			return claims, nil
		}
		if len(nodes) == 0 {
			break
		}
	}
	errs := []error{hints.With(fmt.Errorf("no node has stated the serial number %s", strings.Join(missing, ", ")),
		"check that the machine has booted, and name an address that the context lacks with imagebuild certificate sign --node")}
	for _, n := range nodes {
		errs = append(errs, fmt.Errorf("%s: %w", n.Address, obstacles[n]))
	}
	return nil, errors.Join(append(errs, ctx.Err())...)
}

// askClaim returns an error for a node that may answer later.
func askClaim(ctx context.Context, n *nodeclient.Node, serials []string) (claim, error) {
	c := claim{node: n}
	if _, err := n.Hello(ctx); nodeclient.IsUnverified(err) {
		unverified, err := n.Unverified(ctx)
		if err != nil {
			return claim{}, err
		}
		c.key = unverified.Key
		n = unverified.Node
	} else if err != nil {
		return claim{}, err
	}
	offer, err := nodeclient.Call[messages.SigningRequest](ctx, n, operator.RequestCertificate, nil, nodeclient.Options{})
	offersNothing := errors.Is(err, operator.ErrNoClusterIssuer)
	if err != nil && !offersNothing {
		return claim{}, err
	}
	c.silent = offer.SystemSerial == "" && offer.BoardSerial == ""
	for _, stated := range []string{offer.BoardSerial, offer.SystemSerial} {
		serial := strings.ToUpper(stated)
		if slices.Contains(serials, serial) {
			c.serial = serial
		}
	}
	return c, nil
}

// check does not repeat a wrong serial number, because it would be copied into the next command.
func (c claim) check(earlier []claim) error {
	isNew := c.key != ""
	switch {
	case isNew && c.silent:
		return hints.With(fmt.Errorf("%s states no serial number", c.node.Address),
			`that requires issuer "cluster"; otherwise `+consoleHint)
	case isNew && c.serial == "":
		return hints.With(fmt.Errorf("the machine at %s has none of the given serial numbers", c.node.Address),
			"compare them with the label or the BMC; if they are right, another machine has taken this address")
	}
	for _, other := range earlier {
		if c.serial != "" && c.serial == other.serial {
			return hints.With(fmt.Errorf("both %s and %s state the serial number %s", other.node.Address, c.node.Address, c.serial),
				"unless these are two addresses of one machine, the number identifies nobody: "+consoleHint)
		}
	}
	return nil
}
