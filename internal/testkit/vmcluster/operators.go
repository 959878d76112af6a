package vmcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
)

// startOperators prepares the operator's API.
func (c *Cluster) startOperators() error {
	port, err := strconv.Atoi(cmp.Or(c.manifest.Parameters["operator_port"], strconv.Itoa(operator.DefaultPort)))
	if err != nil {
		return err
	}
	if c.operators, err = c.authority.NewOperators(port); err != nil {
		return err
	}
	c.proxy, err = c.network.Proxy()
	return err
}

// OperatorBlock lets the gateway use the operator's API. The proxy's connections come from there.
func OperatorBlock() string {
	return fmt.Sprintf("operator {\n  ca      = \"credential:%s\"\n  clients = [%q]\n}\n", node.CredentialOperatorCA, network.Gateway)
}

// Access returns the addresses and the secrets of the cluster.
func (c *Cluster) Access() imagelab.Access {
	a := imagelab.Access{Authority: c.authority, Services: c.services, Proxy: c.proxy, Operators: c.operators}
	for _, m := range c.members {
		a.Hosts = append(a.Hosts, m.Lease().Host())
	}
	return a
}

// SwitchOn boots a node unless it runs, and does not wait for its verdict.
func (c *Cluster) SwitchOn(ctx context.Context, name string) error {
	m, err := c.Member(name)
	if err == nil {
		err = m.start(ctx)
	}
	return ignoreDown(err)
}

func ignoreDown(err error) error {
	if errors.As(err, new(*DownError)) {
		return nil
	}
	return err
}

// Lease returns the node's address and host name.
func (m *Member) Lease() *network.Lease { return m.lease }

// bootAgain starts a machine again when its guest reboots, which ends QEMU. A machine that resets before its agent has
// ever answered stays off, so that a kernel panic at each boot is noticed.
func (m *Member) bootAgain(n *imagelab.Node) {
	c := m.cluster
	how, err := n.Wait(c.ctx)
	select {
	case <-m.decided:
	default:
		return
	}
	if err != nil || how.Reason != "guest-reset" {
		return
	}
	c.options.Log.Info("rebooting", "node", m.name)
	if err := ignoreDown(m.start(c.ctx)); err != nil && c.ctx.Err() == nil {
		c.options.Log.Error("cannot boot again", "node", m.name, "error", err)
	}
}
