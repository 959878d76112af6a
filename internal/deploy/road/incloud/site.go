package incloud

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/deploy/road"
)

const (
	// A survey is reused for a moment, because up looks at the nodes every second.
	surveyLife = 5 * time.Second
	// Only an admin needs the cloud. Others must not wait long for a login that they may not have.
	adminPatience = time.Minute
	otherPatience = 5 * time.Second
)

// Site is a cluster in a cloud.
type Site struct {
	cloud   Cloud
	dir     road.Directory
	root    *Root
	cluster road.Cluster
	account Account

	mu       sync.Mutex
	loggedIn bool
	noLogin  error
	last     survey
	lastTime time.Time
}

// survey is the account at one moment.
type survey struct {
	notes
	machines []Machine
	// offline says why the cloud could not be asked. The notes and the machines are then those in the directory.
	offline error
}

func (c Cloud) source() string { return "./" + modulesDir + "/" + c.Name() }

// Recognizes implements [road.Platform]. It does not parse, so that Open can report a mistake.
func (c Cloud) Recognizes(dir road.Directory) bool {
	content, err := text.ReadFileUpTo(dir.Path(RootFile), maxFileSize)
	return err == nil && bytes.Contains(content, []byte(strconv.Quote(c.source())))
}

// Open implements [road.Platform].
func (c Cloud) Open(dir road.Directory) (road.Site, error) {
	root, err := readRoot(dir)
	if err != nil {
		return nil, err
	}
	site, err := c.newSite(dir, root)
	if err != nil {
		return nil, err
	}
	return site, nil
}

func (c Cloud) newSite(dir road.Directory, root *Root) (*Site, error) {
	s := &Site{cloud: c, dir: dir, root: root, account: c.Account(root)}
	s.cluster = road.Cluster{
		Name: root.Text("name"), Hostname: root.Text("hostname"), Size: int(argument[float64](root, sizeArgument, "number")),
		Seal: root.seal(),
	}
	for _, name := range []string{"bootstrap", "restore", "tls_secret"} {
		if !root.Has(name) || root.values[name] != nil {
			return nil, fmt.Errorf("%s: the module \"vault\" must keep the line %s = var.up.%[2]s", dir.Path(RootFile), name)
		}
	}
	if err := cmp.Or(root.err(), checkSize(s.cluster.Size)); err != nil {
		return nil, fmt.Errorf("%s: %w", dir.Path(RootFile), err)
	}
	return s, nil
}

// Cluster implements [road.Site].
func (s *Site) Cluster() road.Cluster { return s.cluster }

// Locate implements [road.Site].
func (s *Site) Locate(ctx context.Context, r *road.Run) (road.Location, error) {
	seen, err := s.survey(ctx, r)
	location := road.Location{Names: map[string]string{}}
	for _, m := range seen.machines {
		if m.Address != "" {
			location.Nodes = append(location.Nodes, m.Address)
			location.Names[m.Address] = m.Name
		}
	}
	return location, err
}

// Credentials returns the variables with which this computer reaches the backups and the seal.
func (s *Site) Credentials(ctx context.Context, r *road.Run) ([]string, error) {
	seen, err := s.survey(ctx, r)
	if err := cmp.Or(err, seen.offline); err != nil {
		return nil, err
	}
	return s.account.Credentials(ctx)
}

// survey returns a recent survey, which may be offline.
func (s *Site) survey(ctx context.Context, r *road.Run) (survey, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, role := r.Access.Person()
	staysOffline := s.last.offline != nil && role != operator.Admin
	if staysOffline || time.Since(s.lastTime) < surveyLife {
		return s.last, nil
	}
	patience := otherPatience
	if role == operator.Admin {
		patience = adminPatience
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	seen, err := s.ask(ctx)
	if err != nil {
		seen, err = s.recall(err, role)
	}
	if err != nil {
		return survey{}, err
	}
	s.last = seen
	s.lastTime = time.Now()
	return seen, nil
}

// freshSurvey is for steps, which never act on what the directory remembers.
func (s *Site) freshSurvey(ctx context.Context, r *road.Run) (survey, error) {
	s.forget()
	seen, err := s.survey(ctx, r)
	return seen, cmp.Or(err, seen.offline)
}

func (s *Site) forget() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastTime = time.Time{}
}

func (s *Site) ask(ctx context.Context) (seen survey, err error) {
	if !s.loggedIn && s.noLogin == nil {
		s.noLogin = s.account.Login(ctx)
		s.loggedIn = s.noLogin == nil
	}
	if s.noLogin != nil {
		return seen, fmt.Errorf("log in to the cloud: %w", s.noLogin)
	}
	seen.notes, err = s.storedNotes(ctx)
	if err != nil {
		return seen, err
	}
	seen.machines, err = s.account.Machines(ctx)
	if err != nil {
		return seen, fmt.Errorf("list the machines: %w", err)
	}
	slices.SortFunc(seen.machines, func(a, b Machine) int { return strings.Compare(a.Name, b.Name) })
	return seen, nil
}

// recall returns the cause as its error if the directory knows no machine.
func (s *Site) recall(cause error, role operator.Role) (survey, error) {
	record, err := s.dir.Record()
	if err != nil {
		return survey{}, err
	}
	if len(record.Location.Nodes) == 0 {
		if s.noLogin != nil && role != operator.Admin {
			cause = hints.With(cause, "you need no login once an admin has run up and committed the result; then pull the directory")
		}
		return survey{}, cause
	}
	seen := survey{offline: cause}
	for _, address := range record.Location.Nodes {
		seen.machines = append(seen.machines, Machine{Name: cmp.Or(record.Location.Names[address], address), Address: address})
	}
	seen.notes, err = s.copiedNotes()
	return seen, err
}
