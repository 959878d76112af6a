package unmanaged

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"

	catalogue "github.com/strongroom/strongroom/hardening/existing"
	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// Layout of the profile of a host that Strongroom did not make.
const Layout = catalogue.Layout

// check verifies one effect that the guide wants. Its title, reason and severity are in hardening/existing.
type check struct {
	id     string
	verify func(*run)
}

// checks has the code for each entry of the catalogue that is not a procedure.
// Copies would be made at the start of each program that imports this package, which would then link all that code.
var checks = []*check{
	&serverFound,
	&unprivileged, &filesProtected,
	&encrypted, &certificateUsable, &peersVerified, &hsts,
	&notSwapped, &noCoreDumps, &noCrashKernel,
	&singleTenant, &inboundDenied, &outboundDenied,
	&rootTokens, &lockout, &auditDevices, &logsManaged, &historiesClean, &supported, &restarted, &clockSynchronised,
	&storageClosed, &noPlainSecrets, &keysAbsent,
	&strongTLS, &pluginsProtected, &oneConfiguration, &filesClosed, &argumentsClean, &shortLeases,
	&noRemoteLogin, &loginsHardened, &sandboxed, &confined, &limited, &lockingDecided, &ownPartition, &strictTemplates,
}

// Baseline returns the baseline for hosts that Strongroom did not make.
func Baseline(guide control.Guide) *baseline.Baseline {
	b := &baseline.Baseline{Guide: guide, Profile: control.Profile{Layout: Layout, Parameters: map[string]string{}}}
	for _, entry := range catalogue.Checks() {
		c := control.Control{
			ID: entry.ID, Family: Layout, Title: entry.Title, Severity: control.Severity(entry.Severity),
			Stage: control.StageBoot, Guide: entry.Guide, Rationale: entry.Rationale,
		}
		if i := slices.IndexFunc(checks, func(c *check) bool { return c.id == entry.ID }); i >= 0 {
			c.Resources = []control.Resource{&Effect{Name: entry.ID, check: checks[i]}}
		} else {
			c.Stage = control.StageImage
			c.Resources = []control.Resource{&resource.Procedure{Name: entry.ID, Reason: entry.Procedure}}
		}
		b.Controls = append(b.Controls, c)
	}
	return b
}

// Effect is the resource of a check. It has nothing to render, since the host is somebody else's.
type Effect struct {
	Name  string `json:"name"`
	check *check
}

// Key implements control.Resource.
func (e *Effect) Key() control.Key { return control.Key{Kind: "effect", Name: e.Name} }

// Validate implements control.Resource.
func (e *Effect) Validate() error { return nil }

// Render implements control.Resource.
func (e *Effect) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

// Verify implements control.Resource.
func (e *Effect) Verify(ctx context.Context, h host.Host, _ control.Stage) []control.Observation {
	found := Find(ctx, h)
	r := &run{ctx: ctx, Host: h, check: e.check, servers: found.Servers}
	if found.Err != nil {
		r.unknown("/proc", "readable", found.Err)
	} else {
		e.check.verify(r)
	}
	if len(r.out) == 0 && len(r.servers) == 0 {
		r.pending("/proc, systemd", "needs a Vault or OpenBao server on this host")
	}
	for i := range r.out {
		if o := &r.out[i]; o.Outcome == control.Unknown && errors.Is(o.Err, fs.ErrPermission) && !r.asRoot() {
			o.Err = errors.New(NeedsRoot)
		}
	}
	return r.out
}

// NeedsRoot is the error of what hostcheck could not read because another account than root has started it.
const NeedsRoot = "needs root: sudo hostcheck verify"

// asRoot reports whether root has started hostcheck. Recordings from before this was read are of root.
func (r *run) asRoot() bool {
	status, err := r.ReadFile("/proc/self/status")
	return err != nil || effectiveRoot().Match(status)
}

var effectiveRoot = lazy.Regexp(`(?m)^Uid:\t\d+\t0\t`)

// run collects what one check finds on a host.
type run struct {
	host.Host
	ctx     context.Context
	check   *check
	servers []*Server
	out     []control.Observation
}

func (r *run) add(o control.Observation) {
	o.Resource, o.Layer = control.Key{Kind: "effect", Name: r.check.id}, control.Effective
	o.Needed = o.Outcome == control.Pending // A pass of another part must not hide it.
	r.out = append(r.out, o)
}

func (r *run) pass(source, want, got string) {
	r.add(control.Observation{Source: source, Want: want, Got: got, Outcome: control.Pass})
}

// fail records a finding with its fix: see fix.go.
func (r *run) fail(source, want, got string, fix ...string) {
	r.add(control.Observation{Source: source, Want: want, Got: got, Outcome: control.Fail, Fix: strings.Join(fix, "\n")})
}

// hold records a comparison.
func (r *run) hold(ok bool, source, want, got string, fix ...string) {
	if ok {
		r.pass(source, want, got)
		return
	}
	r.fail(source, want, got, fix...)
}

func (r *run) unknown(source, want string, err error) {
	r.add(control.Observation{Source: source, Want: want, Outcome: control.Unknown, Err: err})
}

// pending records that something is missing to tell: a token, or a server that runs.
func (r *run) pending(source, reason string) {
	r.add(control.Observation{Source: source, Want: reason, Outcome: control.Pending})
}

func (r *run) notApplicable(source, reason string) {
	r.add(control.Observation{Source: source, Got: reason, Outcome: control.NotApplicable})
}

// moot records that there is nothing to check.
func (r *run) moot(source, reason string) {
	r.add(control.Observation{Source: source, Got: reason, Outcome: control.NotApplicable, Moot: true})
}

// resource checks with a resource of the catalogue, whose findings get the fix.
func (r *run) resource(res control.Resource, stage control.Stage, fix ...string) {
	for _, o := range res.Verify(r.ctx, r.Host, stage) {
		if o.Outcome == control.Fail {
			o.Fix = strings.Join(fix, "\n")
		}
		r.add(o)
	}
}

// running calls f for each server that runs.
func (r *run) running(f func(*Server)) {
	for _, s := range r.servers {
		if s.PID == 0 {
			r.pending(s.String(), needsStart(s))
			continue
		}
		f(s)
	}
}

func needsStart(s *Server) string {
	if s.Unit == "" {
		return "needs a running server: start it through " + s.Supervisor
	}
	return "needs a running server: systemctl start " + s.Unit
}

// configured calls f for each server whose configuration can be read.
func (r *run) configured(f func(*Server)) {
	for _, s := range r.servers {
		switch c := s.Config; {
		case s.Dev:
			r.pending(s.String(), "needs a server that is not in dev mode")
		case c == nil:
			r.unknown(s.String(), "a configuration file", errors.New("no -config argument"))
		case c.Err != nil:
			r.unknown(c.Path, "a configuration file", c.Err)
		case c.Settings == nil:
			for _, file := range c.Files {
				if file.Err != nil {
					r.unknown(file.Path, "valid HCL or JSON", file.Err)
				}
			}
		default:
			f(s)
		}
	}
}
