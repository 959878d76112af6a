package vmcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// Member is one node of a cluster, over its reboots.
type Member struct {
	cluster *Cluster
	name    string
	lease   *network.Lease
	dir     string

	mu      sync.Mutex
	uuid    string
	tpm     *qemu.TPM // nil: none
	disk    *qemu.Disk
	node    *imagelab.Node // nil: down
	report  *report.Document
	decided chan struct{}    // closed at the node's first verdict
	token   reference.Secret // of the transit seal
}

// Name returns the node's name in the lab.
func (m *Member) Name() string { return m.name }

// Disk returns the node's disk, or nil before its first boot.
func (m *Member) Disk() *qemu.Disk {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.disk
}

// Running returns the node's machine, or nil if it is off.
func (m *Member) Running() *imagelab.Node {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.node == nil {
		return nil
	}
	select {
	case <-m.node.Done():
		return nil // it has shut down
	default:
		return m.node
	}
}

// Passed reports whether the verdict of the last boot was pass.
func (m *Member) Passed() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.report != nil && m.report.Verdict == check.Pass
}

// DownError means that a node is not running, or, with Runs, that it is running already.
type DownError struct {
	Name string
	Runs bool
}

func (e *DownError) Error() string {
	if e.Runs {
		return e.Name + " is running already"
	}
	return e.Name + " is not running"
}

// start boots the machine on its disk, which the first start creates.
func (m *Member) start(ctx context.Context) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := m.cluster
	if m.node != nil {
		select {
		case <-m.node.Done():
			m.node.Close()
			m.node = nil
		default:
			return &DownError{m.name, true}
		}
	}
	if err := os.MkdirAll(m.dir, 0o700); err != nil {
		return fmt.Errorf("create a directory for %s: %w", m.name, err)
	}
	if m.disk == nil {
		image := cmp.Or(c.options.Disks[m.name], c.disk)
		newDisk := func() (*qemu.Disk, error) { return qemu.NewDisk(ctx, m.dir, image) }
		if _, netboot := c.options.Netboot[m.name]; netboot {
			newDisk = func() (*qemu.Disk, error) { return qemu.NewEmptyDisk(ctx, m.dir, "data", 4<<30) }
		}
		disk, err := newDisk()
		if err != nil {
			return err
		}
		m.disk = disk
	}
	credentials, err := m.credentials(ctx)
	if err != nil {
		return err
	}
	disk, extra := m.disk, []*qemu.Disk(nil)
	if boot, netboot := c.options.Netboot[m.name]; netboot {
		c.network.SetBoot(m.Lease(), boot)
		disk = nil
		extra = []*qemu.Disk{m.disk}
	}
	if c.options.TPM && m.tpm == nil {
		if m.tpm, err = qemu.NewTPM(m.dir); err != nil {
			return err
		}
	}
	node, err := imagelab.StartMachine(c.ctx, c.authority, imagelab.NodeConfig{Services: c.services, Config: qemu.Config{
		Name: m.Lease().Name, Architecture: c.manifest.Architecture, Network: c.network, Disk: disk, Extra: extra, UUID: m.uuid, Credentials: credentials,
		MemoryMiB: c.options.MemoryMiB, CPUs: c.options.CPUs, Alone: c.options.Nodes == 1, TPM: m.tpm,
		Dir: filepath.Join(m.dir, "machine"), ConsoleLog: m.ConsoleLog(), Log: c.options.Log,
	}})
	if err != nil {
		return err
	}
	m.node, m.report = node, nil
	if c.options.Operator {
		go m.bootAgain(node)
	}
	return nil
}

// ConsoleLog returns the path of the file that records the node's console.
func (m *Member) ConsoleLog() string { return filepath.Join(m.dir, "console.log") }

func (m *Member) credentials(ctx context.Context) ([]qemu.Credential, error) {
	c := m.cluster
	credentials, err := c.authority.Credentials(imagelab.IdentityOf(m.Lease(), c.services, c.Blocks()...))
	if err != nil {
		return nil, err
	}
	if c.operators.CA != nil {
		credentials = append(credentials, qemu.Credential{Name: node.CredentialOperatorCA, Value: reference.NewSecret(c.operators.CA)})
	}
	if c.transit != nil {
		if len(m.token.Reveal()) == 0 {
			if m.token, err = c.transit.Token(ctx); err != nil {
				return nil, err
			}
		}
		credentials = append(credentials, qemu.Credential{Name: imagelab.SealToken, Value: m.token},
			qemu.Credential{Name: imagelab.SealCA, Value: reference.NewSecret(c.authority.CA())})
	}
	if c.options.Prepare != nil {
		return c.options.Prepare(m.name, credentials)
	}
	return credentials, nil
}

// awaitVerdict waits for the verdict of a running node, and saves its report.
func (m *Member) awaitVerdict(ctx context.Context) error {
	n := m.Running()
	if n == nil {
		return &DownError{Name: m.name}
	}
	ctx, cancel := context.WithTimeout(ctx, m.cluster.options.Timeout)
	defer cancel()
	stop := n.LogProgress(m.cluster.options.Log.With("node", m.name), "booting")
	document, body, err := n.AwaitVerdict(ctx)
	stop()
	if err != nil {
		return err
	}
	m.cluster.options.Log.Info("verdict", "node", m.name, "verdict", string(document.Verdict), "stage", document.Stage.String(), "seconds", int(n.Uptime().Seconds()))
	if err := os.WriteFile(filepath.Join(m.dir, "report.json"), body, 0o644); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.report = document
	select {
	case <-m.decided:
	default:
		close(m.decided)
	}
	return nil
}

// stop terminates the machine by one of its methods.
func (m *Member) stop(by func(*imagelab.Node) error) error {
	m.mu.Lock()
	n := m.node
	m.mu.Unlock()
	if n == nil {
		return &DownError{Name: m.name}
	}
	if err := by(n); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.node == n {
		m.node = nil
	}
	return nil
}

// reset makes the member a new machine, with the same name and address.
func (m *Member) reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.disk != nil {
		os.Remove(m.disk.Path)
	}
	m.disk, m.uuid, m.report = nil, qemu.NewUUID(), nil
}

var errNoCluster = errors.New("the cluster is not initialised")

// clusterPollInterval is longer than pollInterval, since a poll may query every node.
const clusterPollInterval = time.Second
