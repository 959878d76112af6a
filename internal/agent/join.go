package agent

import (
	"context"
	"crypto/tls"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/failover"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/vault/config"
)

// ReadIdentity reads the node's identity, which configure has derived from node.hcl.
func ReadIdentity(path string) (node.Identity, error) {
	var id node.Identity
	f, err := os.Open(path)
	if err != nil {
		return id, hints.With(fmt.Errorf("cannot read this node's identity: %w", err), "hostcheck-configure.service writes the file; imagebuild node logs, or journalctl, shows its log")
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, node.MaxIdentity))
	if err == nil {
		err = json.Unmarshal(content, &id)
	}
	if err != nil {
		return id, fmt.Errorf("cannot read this node's identity: %s: %w", path, err)
	}
	return id, nil
}

// AwaitIdentity waits until configure has written the node's identity, and calls waits once if it has to. An invalid file is an error.
func AwaitIdentity(ctx context.Context, path string, waits func()) (node.Identity, error) {
	for attempt := range wait.Every(startInterval).Attempts(ctx) {
		id, err := ReadIdentity(path)
		if !errors.Is(err, fs.ErrNotExist) {
			return id, err
		}
		if attempt.Number == 1 {
			waits()
		}
	}
	return node.Identity{}, ctx.Err()
}

// NewSession returns the agent's token: from the credential, or by a login with the node's certificate if node.hcl has an auth block.
func NewSession(credentials, identity string, log *slog.Logger) *cluster.Session {
	readToken := func() reference.Secret {
		token, err := reference.ReadToken(credentials, node.CredentialToken)
		if err != nil {
			log.Warn("cannot read the agent's token: controls of stage member stay pending", "error", err)
		}
		return token
	}
	_, unconfigured := ReadIdentity(identity)
	token := readToken()
	// The identity is read once, when configure has written it; until then there is no login.
	var mu sync.Mutex
	var known *node.Identity
	login := func() *node.Auth {
		mu.Lock()
		defer mu.Unlock()
		if known == nil {
			id, err := ReadIdentity(identity)
			if err != nil {
				return nil
			}
			known = &id
			if unconfigured != nil {
				token = readToken() // Only configure provides a token that an admin has changed.
			}
		}
		return known.Auth
	}
	session := cluster.NewSession(token, login, certificateOf(credentials))
	session.Given = func() reference.Secret {
		mu.Lock()
		defer mu.Unlock()
		return token
	}
	return session
}

// certificateOf returns a function that reads the node's current certificate.
func certificateOf(credentials string) func() (*tls.Certificate, error) {
	return func() (*tls.Certificate, error) {
		m := readMaterial(credentials, slog.New(slog.DiscardHandler))
		if m.cert == nil {
			return nil, errors.New("this node has no usable certificate")
		}
		return m.cert, nil
	}
}

// JoinOptions returns the options of this node's joiner, except for its verifications, its report function and discovery.
func JoinOptions(id node.Identity, product server.Product, addr, credentials string, session *cluster.Session, log *slog.Logger) cluster.Options {
	m := readMaterial(credentials, log)
	return cluster.Options{
		Identity: id, Local: addr, LocalName: m.name, NonVoters: product.ID == "openbao",
		Session: session, Certificate: certificateOf(credentials), ClientCertificate: ClientCertificate, Log: log,
		Founding:  foundingOf(id),
		Abilities: func() failover.Node { return failover.Local(product, serverSettings(product, log)) },
		DisabledSeal: func() bool {
			settings := serverSettings(product, slog.New(slog.DiscardHandler))
			return settings != nil && slices.Contains(settings.Values("seal.*.disabled"), config.Value{Text: "true"})
		},
		ServerStart: func(ctx context.Context) string { return startOf(ctx, product.Unit) },
		Restart: func(ctx context.Context) error {
			var systemd Systemd
			defer systemd.Close()
			return systemd.Restart(ctx, product.Unit)
		},
	}
}

// startOf returns a text that differs after each start of a unit, or "". [Unit.Started] counts anew in each boot.
func startOf(ctx context.Context, unit string) string {
	var systemd Systemd
	defer systemd.Close()
	properties, _ := systemd.properties(ctx, unit, "InvocationID")
	id, _ := properties["InvocationID"].([]byte)
	return hex.EncodeToString(id)
}

// serverSettings reads the configuration that configure has written for the server. It returns nil if it cannot.
func serverSettings(product server.Product, log *slog.Logger) *config.Settings {
	var settings *config.Settings
	content, err := text.ReadFile(product.Config)
	if err == nil {
		settings, err = config.Parse(product.Config, content)
	}
	if err != nil {
		log.Warn("cannot compare the lease times and plugins of this node with those of the cluster", "error", err)
		return nil
	}
	return settings
}

// startJoining starts the joiner, once, after the running host has been found safe for the first time. Without a join block the joiner
// only checks where the server's data is from.
func (a *Agent) startJoining(ctx context.Context) {
	if a.joiner != nil || a.Identity == "" {
		return
	}
	id, err := ReadIdentity(a.Identity)
	if err != nil {
		if a.identityError.changed(err.Error()) {
			a.Log.ErrorContext(ctx, "cannot join the cluster", "error", err)
		}
		return
	}
	o := JoinOptions(id, a.Server, a.ServerAddr, a.Credentials, a.Session, a.Log)
	o.CheckBoot = a.gateIsOpen
	o.CheckRun = a.runPasses
	o.CheckKeys = a.checkKeys
	o.Report = a.reportJoin
	o.Stop = a.stopRemovedServer
	o.Drain = a.readDrainOrder
	o.Discover = a.Discover
	o.StateDir = a.StateDir
	if a.Peers.IsPeer != nil {
		_, o.AgentPort, _ = net.SplitHostPort(a.Listen) // All members have the same port.
		o.IsPeer = a.Peers.IsPeer
	}
	if a.Machine != nil {
		o.Admit = Admission(id, a.Machine)
	}
	joiner := cluster.New(o)
	a.joiner = joiner
	a.tasks.Go(func() { joiner.Run(ctx) })
	a.tasks.Go(func() { joiner.BindLogins(ctx) })
	a.reportLaunch(ctx, id)
}

// reportJoin exports and logs the state of the join. The joiner's goroutine calls it.
func (a *Agent) reportJoin(s cluster.Status) {
	if s.State == cluster.Off { // node.hcl has no join block
		a.Exporter.ClearJoin()
		return
	}
	j := telemetry.Join{
		State: string(s.State), States: texts(cluster.States), Reason: s.Reason, Hint: s.Hint, Since: s.Since,
		Fault: s.State == cluster.Refused || s.State == cluster.Failed || s.State == cluster.Unfit || s.State == cluster.Blocked,
		Kinds: texts(failover.Kinds), Unchecked: texts(s.Unchecked), SealChange: s.SealChange,
	}
	for _, p := range s.Peers {
		isAwaited := p.Unreachable && (s.State == cluster.NoneYet || s.State == cluster.Blocked)
		if isAwaited {
			j.Awaited = append(j.Awaited, p.Address)
		}
	}
	before := a.Exporter.Join()
	for _, o := range s.Obstacles {
		shown := report.Obstacle{Kind: string(o.Kind), Reason: o.Reason, Hint: o.Hint}
		j.Obstacles = append(j.Obstacles, shown)
		if before == nil || !slices.Contains(before.Obstacles, shown) {
			a.Log.Warn("this node could not take over as the active node", "reason", o.Reason, "hint", o.Hint)
		}
	}
	a.Exporter.SetJoin(j)
	hasChanged := before == nil || before.State != j.State
	if hasChanged && s.State == cluster.Ready {
		select {
		case a.joined <- struct{}{}:
		default: // a verification is due anyway
		}
	}
	if err := a.Journal.Join(j); err != nil {
		a.Log.Warn("cannot write to the journal", "error", err)
	}
	args := []any{"state", s.State}
	for _, more := range []struct{ name, value string }{{"reason", s.Reason}, {"hint", s.Hint}, {"leader", s.Leader}} {
		if more.value != "" {
			args = append(args, more.name, more.value)
		}
	}
	a.Log.Info("join", args...)
	a.notify("STATUS=" + a.status())
}

func texts[T ~string](values []T) (out []string) {
	for _, v := range values {
		out = append(out, string(v))
	}
	return out
}

// gateIsOpen is the joiner's check of stage boot: the gate has run it already.
func (a *Agent) gateIsOpen(context.Context) error {
	if !a.Exporter.GateOpen() {
		return errors.New("the gate is closed")
	}
	return nil
}

// runPasses is the joiner's check of stage run: it has the loop verify the running host now. Controls of stage member are pending.
func (a *Agent) runPasses(ctx context.Context) error {
	reply := make(chan *report.Document, 1)
	select {
	case a.verifyRequests <- reply:
	case <-ctx.Done():
		return errors.New("timed out waiting for a verification of the host")
	}
	select {
	case d := <-reply:
		return RequirePass(d)
	case <-ctx.Done():
		return errors.New("timed out waiting for a verification of the host")
	}
}

// RequirePass returns an error with the failed and unknown must controls if the report does not pass.
func RequirePass(d *report.Document) error {
	if d == nil {
		return errors.New("the host could not be verified")
	}
	if d.Verdict == check.Pass {
		return nil
	}
	return fmt.Errorf("stage %s: %s (%s)", d.Stage, d.Verdict, strings.Join(d.Blocking().IDs(), ", "))
}
