// Package nodestatus executes the operation status. It reports whatever can be read, because it is needed most when little
// works.
package nodestatus

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/backupapi"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/credential"
)

// Reader reads the status of a node.
type Reader struct {
	Root       string // "/" on a node
	Server     server.Product
	ServerAddr string // the URL of its API on loopback
	Units      func(context.Context) ([]host.UnitStatus, error)
	Version    string // of hostcheck
	// Unit reads the properties of a unit. If it is nil, restarts are not reported.
	Unit func(ctx context.Context, name string) (host.Unit, error)
}

// askTimeout is for the server, the agent and systemd, any of which may hang.
const askTimeout = 8 * time.Second

// Handle is the handler of the operation.
func (r Reader) Handle(ctx context.Context, call *worker.Call, _ struct{}) (operator.NodeStatus, error) {
	s := operator.NodeStatus{Node: call.Node, Time: time.Now().UTC(), Notices: node.Notices(r.Root)}
	s.Image.Hostcheck = r.Version
	s.Image.FeatureLevel = feature.Current
	s.MACs = r.macs()
	// The files come first. On a slow processor, parsing them would use up the time in which the others must answer.
	s.Problems = readParts(ctx, &s, []part{
		{"node.hcl", r.configuration}, {"gate", r.gate}, {"certificate", r.certificate}, {"disks", r.disks},
		{"slots", r.slots}, {"recoveries", r.recoveries}, {"audit log", r.auditLog},
		{"revocations", r.revocations}, {"credentials", r.credentials},
	})
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	unanswered := readParts(ctx, &s, []part{{operator.AgentPart, r.agent}, {"units", r.units}, {"server", r.server}})
	s.Problems = append(s.Problems, unanswered...)
	if s.Server.State == operator.ServerDown && s.HasLeft() { // The agent stops a removed server.
		s.Server.State = operator.ServerRemoved
	}
	s.SelfUnseal = unsealstate.Of(r.Root)
	s.Server.Held = isHeld(r.Root, s)
	r.completeMembers(&s)
	if s.Server.State != operator.ServerActive { // The server has forgotten them.
		s.Shares.Ceremonies = nil
		s.RootTokens = nil
	}
	return s, nil
}

// part sets other fields of the status than all other parts.
type part struct {
	name string
	read func(context.Context, *operator.NodeStatus) error
}

// readParts reads all parts at once, and returns their problems.
func readParts(ctx context.Context, s *operator.NodeStatus, parts []part) []string {
	problems := make([]string, len(parts))
	var wg sync.WaitGroup
	for i, p := range parts {
		wg.Go(func() {
			if err := p.read(ctx, s); err != nil {
				problems[i] = p.name + ": " + operator.ErrorOf(err).Message
			}
		})
	}
	wg.Wait()
	return slices.DeleteFunc(problems, func(p string) bool { return p == "" })
}

func (r Reader) path(name string) string { return filepath.Join(r.Root, name) }

// unlessAbsent drops the error of a file that a node which is not configured does not have.
func unlessAbsent(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (r Reader) configuration(_ context.Context, s *operator.NodeStatus) error {
	record, failureErr := text.ReadFile(r.path(check.ConfigureErrorPath))
	failure := check.DecodeConfigureFailure(record)
	s.ConfigureError = fmt.Sprintf("%.4000s", failure.Text)
	s.ConfigureMessage = fmt.Sprintf("%.4000s", failure.Message)
	s.ConfigureHint = fmt.Sprintf("%.4000s", failure.Hint)
	id, err := agent.ReadIdentity(r.path(node.IdentityPath))
	s.Cluster, s.APIAddr, s.ConfigDigest = id.ClusterName, id.APIAddr, id.ConfigDigest
	return errors.Join(unlessAbsent(failureErr), unlessAbsent(err))
}

func (r Reader) revocations(_ context.Context, s *operator.NodeStatus) error {
	content, err := text.ReadFile(r.path(filepath.Join(node.OperatorDirectory, node.OperatorSettingsFile)))
	if err != nil {
		return unlessOutOfReach(err)
	}
	settings, err := node.ParseOperatorSettings(content)
	s.InForce.Revoked = settings.Block.Revoked
	return err
}

func (r Reader) credentials(_ context.Context, s *operator.NodeStatus) error {
	nodeHCL, _ := configure.Current(r.Root)
	if versions := credential.VersionsIn(nodeHCL); len(versions) > 0 {
		s.InForce.Credentials = versions
	}
	return nil
}

// unlessOutOfReach is [unlessAbsent] for a file that the AppArmor profile of an earlier hardening denies. No directory
// describes such a host.
func unlessOutOfReach(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return unlessAbsent(err)
}

func (r Reader) gate(_ context.Context, s *operator.NodeStatus) error {
	f, err := os.Open(r.path(telemetry.ReportPath))
	if err != nil {
		return unlessAbsent(err)
	}
	defer f.Close()
	d, err := report.ReadJSON(f)
	if err != nil {
		return err
	}
	s.Gate = summarize(d, d.HostVerdict(), d.Unsafe())
	s.GateOpen = d.HostVerdict() == check.Pass
	s.Image.Name, s.Image.Version, s.Image.RootHash = d.Host.ImageID, d.Host.ImageVersion, d.Host.RootHash
	return nil
}

func summarize(d *report.Document, verdict check.Verdict, failing report.Controls) *operator.Verification {
	v := &operator.Verification{Verdict: fmt.Sprint(verdict), Stage: d.Stage.String(), Time: d.Started}
	v.UnusedAuditDevices = d.UnusedAuditDevices()
	for _, c := range failing {
		v.Failing = append(v.Failing, c.ID)
	}
	return v
}

// readCertificate returns the certificate that the server presents.
func readCertificate(root string) (*x509.Certificate, error) {
	content, err := text.ReadFile(filepath.Join(root, node.AgentTLS, "tls.crt"))
	if err != nil {
		return nil, err
	}
	chain, err := certificates.Parse(content)
	if err != nil {
		return nil, err
	}
	return chain[0], nil
}

func (r Reader) certificate(_ context.Context, s *operator.NodeStatus) error {
	c, err := readCertificate(r.Root)
	if err != nil {
		return unlessAbsent(err)
	}
	s.Certificate = &operator.Validity{Issuer: c.Issuer.String(), Names: c.DNSNames, NotBefore: c.NotBefore, NotAfter: c.NotAfter}
	for _, ip := range c.IPAddresses {
		s.Certificate.Names = append(s.Certificate.Names, ip.String())
	}
	return nil
}

func (r Reader) slots(_ context.Context, s *operator.NodeStatus) (err error) {
	s.Slots, err = worker.SlotsAt(r.Root)
	return err
}

func (r Reader) recoveries(_ context.Context, s *operator.NodeStatus) (err error) {
	s.Recoveries, err = leftout.Read(r.path(leftout.Path))
	return err
}

func (r Reader) auditLog(_ context.Context, s *operator.NodeStatus) (err error) {
	id, _ := agent.ReadIdentity(r.path(node.IdentityPath)) // The configuration's part reports the error.
	s.Audit, err = backupapi.ReadAuditStatus(r.Root, id.Snapshot != nil)
	return err
}

func (r Reader) disks(_ context.Context, s *operator.NodeStatus) error {
	var errs []error
	for _, disk := range [][2]string{{"data", r.Server.Data}, {"audit", r.Server.Audit}, {"var", "/var"}} {
		var info unix.Statfs_t
		if err := unix.Statfs(r.path(disk[1]), &info); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", disk[1], err))
			continue
		}
		block := uint64(info.Frsize)
		s.Disks = append(s.Disks, operator.Disk{Name: disk[0], Size: info.Blocks * block, Available: info.Bavail * block})
	}
	return errors.Join(errs...)
}
