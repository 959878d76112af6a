package configure

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/issue"
	"github.com/strongroom/strongroom/internal/node/keyring"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/vault"
)

const (
	// bootPatience is how long a boot waits for the cluster if the server can start without a new certificate.
	bootPatience = 4 * time.Second
	// renewalPatience leaves time for the other references.
	renewalPatience = readTimeout / 2

	signHint = "run " + node.SignCommand + " for this node: see imagebuild help renew-certificates"
)

// ownIssuer finds the certificate of a node with issuer "cluster", for one run.
type ownIssuer struct {
	root     string
	now      func() time.Time
	mode     mode
	store    keyringStore
	servers  ownServers
	config   *node.Config
	needs    keyring.Needs
	ring     keyring.Keyring
	fallback []keyring.Pair // at most one
}

// clusterMaterial completes the material with the best certificate that the node has or can get.
func (n nodeCertificate) clusterMaterial(ctx context.Context, reader reference.Reader, config *node.Config, m reference.Material,
	names []string,
) (_ reference.Material, notRenewed, err error) {
	lock, err := n.store.lock(ctx)
	if err != nil {
		return m, nil, err
	}
	defer lock.Close()
	c := &ownIssuer{root: n.root, now: n.now, mode: n.mode, store: n.store, servers: n.servers, config: config}
	c.needs = keyring.Needs{Names: names, CA: m.CA, Now: n.now()}
	var unreadable error
	c.ring, unreadable = n.store.read(ctx)
	noFallback := c.readFallback(ctx, reader.WithCAs(m.CA))
	problem := unreadable
	if unreadable == nil { // Otherwise a new certificate could replace keys that are only out of reach.
		problem = c.update(ctx)
	}

	pair, kind := c.best()
	if kind == none && unreadable != nil {
		return m, nil, errors.Join(unreadable, noFallback)
	}
	if kind == none {
		return m, nil, c.waiting(errors.Join(problem, noFallback))
	}
	m.Cert = pair.PEM()
	m.Key = pair.Key
	if kind == ofFallback {
		m.From.Cert = config.TLS.Fallback.Cert
		m.From.Key = config.TLS.Fallback.Key
	}
	notRenewed = c.describe(pair, kind, problem)
	if n.mode == trying {
		return m, notRenewed, n.trial.checkTriedNames(pair, names, notRenewed)
	}
	return m, notRenewed, nil
}

// readFallback reads the fallback unless the node has a better certificate.
func (c *ownIssuer) readFallback(ctx context.Context, reader reference.Reader) error {
	own, kind := c.best()
	from := c.config.TLS.Fallback
	if from == nil || kind == ofKeyring && !c.needs.Expired(own) {
		return nil
	}
	chain, key, err := reader.Pair(ctx, from.Cert, from.Key)
	if err != nil {
		return fmt.Errorf("tls: fallback: %w", err)
	}
	pair, err := keyring.NewPair(chain, key, nil)
	if err != nil {
		return fmt.Errorf("tls: fallback: %w", err)
	}
	c.fallback = []keyring.Pair{pair}
	return nil
}

// pairKind says where a pair comes from.
type pairKind int

const (
	none pairKind = iota
	ofKeyring
	ofFallback
)

// best returns the pair that the server is to use. Only a node that has run before starts with an expired one.
func (c *ownIssuer) best() (keyring.Pair, pairKind) {
	pairs := slices.Concat(c.ring.Pairs, c.fallback)
	i := c.needs.Best(pairs)
	switch {
	case i < 0, isNewNode(c.root) && c.needs.Expired(pairs[i]):
		return keyring.Pair{}, none
	case i < len(c.ring.Pairs):
		return pairs[i], ofKeyring
	}
	return pairs[i], ofFallback
}

// update executes an operator's order, or else renews a certificate that is due.
func (c *ownIssuer) update(ctx context.Context) error {
	order, err := readJSON[Order](c.root, orderPath)
	if order != nil || err != nil {
		defer WithdrawOrder(c.root) // A run that is stopped leaves the order to the next one.
	}
	pair, kind := c.best()
	switch {
	case err != nil:
		return err
	case order != nil && order.Chain != nil:
		return c.install(order.Chain)
	case order != nil && order.Renew, kind != ofKeyring, c.needs.Due(pair):
		return c.renew(ctx)
	case len(c.ring.Pairs) > 1 && !c.mayReturn():
		return c.keepPair(pair) // This deletes the keys that a reload has left.
	}
	return nil
}

func (c *ownIssuer) install(chain []byte) error {
	pair, err := c.ring.Match(chain, c.needs.Names)
	if err != nil {
		return err
	}
	if err := c.needs.Check(pair.Chain); err != nil {
		return err
	}
	return c.keepPair(pair)
}

// renew does nothing if no certificate can log in. The caller sees that from the best pair.
func (c *ownIssuer) renew(ctx context.Context) error {
	inUse := c.servers.pairInUse()
	logins := slices.Concat(c.ring.Pairs, c.fallback, inUse) // A pair for other names or another CA may still log in.
	patience := renewalPatience
	if best, kind := c.best(); kind != none {
		logins = slices.Insert(logins, 0, best)
		if isBoot := len(inUse) == 0; isBoot {
			patience = bootPatience
		}
	}
	logins = slices.DeleteFunc(logins, c.needs.Expired)
	if len(logins) == 0 {
		return nil
	}
	if err := checkClient(c.now(), logins[0].PEM(), c.needs.CA); err != nil {
		return hints.With(fmt.Errorf("the node cannot log in: %s", hints.Line(err)), signHint)
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	renewed, err := c.servers.ownCluster(c.config, c.needs.CA).Renew(ctx, logins[0], c.needs)
	if err != nil {
		return err
	}
	return c.keepPair(renewed)
}

// keepPair stores a pair before the server uses it. It replaces the other pairs unless a reload may return to them.
func (c *ownIssuer) keepPair(pair keyring.Pair) error {
	ring := c.ring.With(pair)
	if !c.mayReturn() {
		ring.Pairs = ring.Pairs[:1]
	}
	if err := c.store.write(ring); err != nil {
		return err
	}
	c.ring = ring
	return nil
}

// mayReturn reports whether a reload is on trial. It reads the file, because a renewal can run beside the reload.
func (c *ownIssuer) mayReturn() bool {
	trial, err := readJSON[Trial](c.root, trialPath)
	return trial != nil || err != nil
}

// waiting returns the error of a node whose server cannot start. why may be nil.
func (c *ownIssuer) waiting(why error) error {
	if pairs := slices.Concat(c.ring.Pairs, c.fallback); len(pairs) > 0 {
		if unfit := c.needs.Check(pairs[0].Chain); unfit != nil {
			why = errors.Join(errors.New(hints.Line(unfit)), why)
		}
	}
	names := strings.Join(c.needs.Names, ", ")
	if c.mode == trying {
		return errors.Join(hints.With(fmt.Errorf("the node has no certificate for %s", names), beforeReloadHint), why)
	}
	return errors.Join(hints.With(fmt.Errorf("%w for %s", errAwaitsCertificate, names), signHint), why)
}

const beforeReloadHint = "let the cluster issue it, or first give the node such a certificate with " + node.SignCommand +
	" or a fallback block"

// describe returns what an operator has to know about the pair that the server gets, or nil.
func (c *ownIssuer) describe(pair keyring.Pair, kind pairKind, problem error) error {
	expires := c.needs.Expires(pair).UTC().Format(time.RFC3339)
	switch {
	case c.needs.Expired(pair):
		expired := fmt.Errorf("the node's certificate expired at %s, so the node cannot log in to renew it", expires)
		return errors.Join(hints.With(expired, signHint), problem)
	case problem == nil:
		return nil
	case kind == ofFallback:
		return fmt.Errorf("the node uses its fallback certificate until the cluster issues one: %w", problem)
	}
	return fmt.Errorf("the node's certificate is not renewed, the old one stays in use until %s: %w", expires, problem)
}

// ownServers finds the servers of the node's own cluster.
type ownServers struct {
	root    string
	product server.Product
	apiPort int
}

// ownCluster describes where the node renews its certificate, and with which logins.
func (s ownServers) ownCluster(config *node.Config, ca []byte) issue.Cluster {
	c := issue.Cluster{ClusterIssuer: *config.TLS.ClusterIssuer(), AuthMount: "cert"}
	c.Servers = append(s.localServer(), s.memberServers(config, ca)...)
	if config.Auth == nil {
		return c
	}
	c.AuthMount = config.Auth.Mount
	c.Logins = []string{config.Auth.Role}
	if config.Snapshot != nil {
		c.Logins = append(c.Logins, config.Snapshot.Role)
	}
	return c
}

// pairInUse returns the pair that an earlier run of this boot has given to the server, if there is one.
func (s ownServers) pairInUse() []keyring.Pair {
	files, err := readFiles(filepath.Join(s.root, tlsDirectory(s.product)))
	if err != nil {
		return nil
	}
	pair, err := keyring.NewPair(files["tls.crt"], reference.NewSecret(files["tls.key"]), nil)
	if err != nil {
		return nil
	}
	return []keyring.Pair{pair}
}

// localServer returns the node's own server as it runs now, which may be with other names and CAs than in node.hcl.
func (s ownServers) localServer() []vault.Options {
	id, unconfigured := readIdentity(s.root)
	inUse := s.pairInUse()
	if unconfigured != nil || len(inUse) == 0 {
		return nil
	}
	address := serverURL("127.0.0.1", s.apiPort)
	if id.Access.Restricted {
		address = "https://" + id.Access.Local().String()
	}
	return []vault.Options{{Address: address, Pinned: inUse[0].Chain[0]}}
}

// memberServers returns the leaders of node.hcl, and the members that the agent has last seen.
func (s ownServers) memberServers(config *node.Config, ca []byte) []vault.Options {
	members := slices.Clone(config.Join.Leaders)
	if seen, _ := readJSON[[]struct{ Host string }](s.root, node.MembersPath); seen != nil {
		for _, m := range *seen {
			members = append(members, node.Leader{Address: serverURL(m.Host, s.apiPort), ServerName: config.Join.ServerName})
		}
	}
	roots := certificates.Pool(ca)
	var servers []vault.Options
	for _, m := range members {
		if config.Access.Restricted {
			m.Address = serverURL(node.Host(m.Address), config.Access.MemberPort)
		}
		if !slices.ContainsFunc(servers, func(known vault.Options) bool { return known.Address == m.Address }) {
			servers = append(servers, vault.Options{Address: m.Address, ServerName: m.ServerName, CAs: roots})
		}
	}
	return servers
}

func serverURL(host string, port int) string {
	return "https://" + net.JoinHostPort(host, strconv.Itoa(port))
}
