package drill

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap/policies"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/vault/variables"
)

const (
	// trainee is the name in the certificate with which people log in.
	trainee     = "me.people.example.net"
	contextName = "context.yaml"
	// patience is for what has to succeed in a cluster that is whole, also on emulated processors.
	patience = 5 * time.Minute
)

// Session runs one drill after the other on a site. It is safe for concurrent use.
type Session struct {
	site Site
	dir  string // with what the trainee holds
	log  *slog.Logger

	mu        sync.Mutex
	drill     *Drill              // nil: none is under way
	story     string              // what has happened; empty: the drill could not be staged
	ca        *imagelab.Authority // issues the certificates
	trusted   []byte              // the CAs that the nodes get
	old, next *imagelab.Authority // of the drill new-ca
	own       imagelab.Material   // the trainee's certificate
	writer    writer
}

// NewSession returns a session that keeps the trainee's files in a directory of its own.
func NewSession(site Site, dir string, log *slog.Logger) *Session {
	return &Session{site: site, dir: dir, log: log}
}

// Close stops the writes.
func (s *Session) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.writer.stop()
}

// Stage breaks a cluster that is whole, and returns what the trainee has to know.
func (s *Session) Stage(ctx context.Context, name string) (string, error) {
	d, err := Find(name)
	if err != nil {
		return "", err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	access := s.site.Access()
	switch {
	case access.Operators.CA == nil:
		return "", hints.With(errors.New("the image has no operator's API"), "bake it again with this release")
	case len(access.Hosts) < 3:
		return "", hints.With(errors.New("a drill needs at least three nodes"), "`imagebuild lab up --nodes 3`")
	case s.drill != nil && s.drill.Name == name && s.story != "":
		return s.briefing(), nil // the command was interrupted, or its output is lost
	case s.drill != nil:
		return "", hints.With(fmt.Errorf("the drill %s is under way", s.drill.Name),
			"finish it with `imagebuild lab drill --finish`, or start over with `imagebuild lab down`")
	}
	if err := s.prepare(ctx, access); err != nil {
		return "", fmt.Errorf("prepare the drill, which has broken nothing yet: %w", err)
	}
	s.log.Info("staging the drill", "drill", d.Name)
	s.drill, s.story = &d, ""
	story, err := d.stage(s, ctx)
	if err != nil {
		return "", fmt.Errorf("stage the drill: %w", err)
	}
	s.story = story
	s.writer.start(s.api)
	return s.briefing(), s.writeEnvironment()
}

func (s *Session) briefing() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\nFollow %s in a new shell, after this command:\n\n    cd %s && . ./env\n\n", s.story, s.drill.Procedure(), quote(s.dir))
	fmt.Fprintf(&b, "The nodes are %s. You hold me.pem with me-key.pem, and the only key share, which is encrypted to me.pub.\n", list(s.site.Access().Hosts))
	for _, step := range s.drill.Steps {
		fmt.Fprintf(&b, "`imagebuild lab drill --do %s` %s.\n", step.Name, step.Does)
	}
	return b.String() + "`imagebuild lab drill --finish` checks the cluster and every acknowledged write, and ends the drill.\n"
}

// prepare gives the cluster the logins of a bootstrapped one and some data, and the trainee the files of an operator.
func (s *Session) prepare(ctx context.Context, access imagelab.Access) error {
	if s.ca == nil {
		s.ca, s.trusted = access.Authority, access.Authority.CA()
	}
	s.log.Info("waiting until the cluster is whole")
	ca, people := string(s.ca.CA()), []string{trainee}
	setup := roles.Setup{Mount: "cert", Roles: append(roles.ForNodes(ca, []string{access.Pattern}),
		roles.Wanted{Name: "admins", Policy: policies.Admin, CA: ca, Names: people},
		roles.Wanted{Name: "break-glass", Policy: policies.BreakGlass, CA: ca, Names: people})}
	// The directory itself stays, because the trainee's shell may be in it.
	earlier, _ := os.ReadDir(s.dir)
	for _, entry := range earlier {
		if err := os.RemoveAll(filepath.Join(s.dir, entry.Name())); err != nil {
			return err
		}
	}
	if err := errors.Join(s.writeFiles(map[string][]byte{"ca.pem": s.trusted}), s.issueOwn(),
		access.WriteContext(filepath.Join(s.dir, contextName))); err != nil {
		return err
	}
	return s.retry(ctx, func(ctx context.Context) error {
		plan, err := roles.Install(ctx, s.api, setup)
		if err == nil {
			err = plan.Apply(ctx, s.api)
		}
		if err == nil {
			err = s.writer.fill(ctx, s.api)
		}
		if err == nil {
			err = s.requireWhole(ctx)
		}
		if err == nil {
			err = s.handOverShare(ctx, access.Keys)
		}
		return err
	})
}

func (s *Session) retry(ctx context.Context, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return wait.Until(ctx, 500*time.Millisecond, try)
}

func (s *Session) issueOwn() (err error) {
	if s.own, err = s.ca.Issue(trainee); err != nil {
		return err
	}
	return s.writeFiles(map[string][]byte{"me.pem": s.own.Cert, "me-key.pem": s.own.Key})
}

func (s *Session) writeFiles(files map[string][]byte) error {
	err := os.MkdirAll(s.dir, 0o700)
	for name, content := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(s.dir, name), content, 0o600))
	}
	return err
}

func quote(value string) string { return "'" + strings.ReplaceAll(value, "'", `'\''`) + "'" }

// writeEnvironment overrides whatever could lead a command of the page to a real cluster, or send a real token here.
func (s *Session) writeEnvironment() error {
	access := s.site.Access()
	script := "unset VAULT_FORMAT " + strings.Join(variables.OfConnection(), " ") + "\n"
	for _, v := range [][2]string{
		{"VAULT_ADDR", url(access.Hosts[0], access.Services.API)}, {"VAULT_PROXY_ADDR", access.Proxy}, {"VAULT_TOKEN", "none"},
		{"VAULT_CACERT", filepath.Join(s.dir, "ca.pem")},
		{"VAULT_CLIENT_CERT", filepath.Join(s.dir, "me.pem")}, {"VAULT_CLIENT_KEY", filepath.Join(s.dir, "me-key.pem")},
		{nodeclient.FileVariable, filepath.Join(s.dir, contextName)}, {nodeclient.ContextVariable, "lab"},
		{holder.IdentityVariable, filepath.Join(s.dir, identityName)}, {StateVariable, filepath.Dir(s.dir)},
	} {
		script += "export " + v[0] + "=" + quote(v[1]) + "\n"
	}
	return s.writeFiles(map[string][]byte{"env": []byte(script)})
}

// StateVariable names the lab's state directory, which contains the directory of the session.
const StateVariable = "STRONGROOM_LAB_STATE"

var errNoDrill = hints.With(errors.New("no drill is under way"), "`imagebuild lab drill` lists them")

// Do carries out a step of the drill that is under way.
func (s *Session) Do(ctx context.Context, name string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.drill == nil {
		return errNoDrill
	}
	known := "it needs none"
	for i, step := range s.drill.Steps {
		if step.Name == name {
			return step.do(s, ctx)
		}
		if known += ", " + step.Name; i == 0 {
			known = "its steps are " + step.Name
		}
	}
	return fmt.Errorf("the drill %s has no step %q: %s", s.drill.Name, name, known)
}

// Check ends the drill if the cluster is whole and has every acknowledged write.
func (s *Session) Check(ctx context.Context) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.drill == nil {
		return "", errNoDrill
	}
	err := s.requireWhole(ctx)
	if err == nil && s.drill.check != nil {
		err = s.drill.check(s, ctx)
	}
	if err != nil {
		return "", hints.With(fmt.Errorf("the drill is not over: %w", err), "see "+s.drill.Procedure())
	}
	s.writer.stop()
	found, err := s.writer.verify(ctx, s.api)
	if err != nil {
		s.writer.start(s.api)
		return "", err
	}
	s.drill = nil
	return fmt.Sprintf("The drill is over. All %d nodes are healthy voters, the logins work, and all %d acknowledged writes are there.\n",
		len(s.site.Names()), found), nil
}
