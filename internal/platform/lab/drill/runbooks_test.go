package drill

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/testkit/commandtest"
	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

// step is a block of commands on the page, with the lines that the page says they print.
type step struct {
	commands string
	prints   []string
}

// onPlatform begins a step that the test carries out in place of a cloud or a CA.
const onPlatform = "platform "

// procedures reads the page for clusters without a directory, and returns its sections by their anchors.
func procedures(t *testing.T) map[string][]step {
	all := map[string][]step{}
	for _, section := range strings.Split(string(must.Get(os.ReadFile("testdata/runbooks.md"))), "\n## ")[1:] {
		var steps []step
		for _, b := range (docstest.Page{Text: section}).Blocks() {
			switch b.Language {
			case "sh":
				steps = append(steps, step{commands: b.Text})
			case "text":
				steps[len(steps)-1].prints = strings.Split(strings.TrimSpace(b.Text), "\n")
			default:
				t.Fatalf("the test does not know what to do with the block %q", b.Text)
			}
		}
		title, _, _ := strings.Cut(section, "\n")
		all[strings.ReplaceAll(strings.ToLower(title), " ", "-")] = steps
	}
	return all
}

func TestEveryProcedureHasADrill(t *testing.T) {
	page := procedures(t)
	for name, scenario := range new(standalone).scenarios() {
		for wanted := range scenario.steps {
			if !slices.ContainsFunc(page[name], func(on step) bool { return on.commands == onPlatform+wanted+"\n" }) {
				t.Errorf("the section %s does not name the step %s", name, wanted)
			}
		}
		if len(page[name]) == 0 {
			t.Errorf("the section %s has no commands", name)
		}
		delete(page, name)
	}
	for name, steps := range page {
		if len(steps) > 0 && !slices.Contains([]string{holderLeaves, powerCut}, name) {
			t.Errorf("the section %s has commands, but no drill", name)
		}
	}
}

// quick are the drills of `make test`. The others restart all nodes in turn.
var quick = []string{"lost-quorum", "changed-addresses", "a-node-does-not-start"}

// Each drill is staged in a cluster without a directory, and mended with the commands of the page.
func TestRunbooks(t *testing.T) {
	programs, page := world.Build(t, "hostcheck", "imagebuild"), procedures(t)
	var drills sync.WaitGroup
	slots := make(chan struct{}, 4)
	for name := range new(standalone).scenarios() {
		if !testsuite.Slow && !slices.Contains(quick, name) {
			continue
		}
		server := servertest.Program(t)
		drills.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			t.Run(name, func(t *testing.T) {
				if world.Enter(t) {
					practise(t, name, page[name], programs, server)
				}
			})
		})
	}
	t.Run("the agent reports a CA that the roles lack", func(t *testing.T) { agentReportsMissingCA(t, programs) })
	if testsuite.Slow {
		t.Run("key-holders", func(t *testing.T) { practiseAsHolders(t, page, programs) })
	}
	drills.Wait()
}

func practise(t *testing.T, name string, steps []step, programs, server string) {
	dataMiB := 512
	if name == "full-disk" {
		dataMiB = 96
	}
	s := newSite(t, programs+"/hostcheck", server, dataMiB)
	e := s.stage(name, programs, server)
	if e.requireMended(t.Context()) == nil {
		t.Fatal("the drill has broken nothing")
	}
	if name == "new-ca" && strings.HasPrefix(e.follow(step{commands: "vault version"}), "OpenBao v2.5.") {
		e.follow(step{commands: "imagebuild node recover generate-root"}) // as the first step says for that release
	}
	began := time.Now()
	for _, next := range steps {
		if wanted, isPlatforms := strings.CutPrefix(next.commands, onPlatform); isPlatforms {
			must.NoError(t, e.steps[strings.TrimSpace(wanted)](t.Context()))
		} else {
			e.follow(next)
		}
	}
	took := time.Since(began).Round(time.Second)
	eventually.Succeeds(t, "the cluster is whole, and has every write", world.Patience, func() error { return e.requireMended(t.Context()) })
	s.world.Summary(fmt.Sprintf("the procedure took %s", took))
}

// emergency is a scenario that is under way.
type emergency struct {
	scenario
	*shell
	cluster     *standalone
	application *Application
}

// stage starts the cluster, and breaks it.
func (s *site) stage(name, programs, server string) emergency {
	const home = world.Directory + "/home"
	ctx := s.t.Context()
	s.world.Shell(`mkdir $1 && ln -s "$2/imagebuild" $1 && ln -s "$3" $1/vault && touch $1/state`, home, programs, server)
	must.NoError(s.t, s.Up(ctx))
	cluster := &standalone{site: s, dir: world.Directory + "/operator"}
	e := emergency{cluster.scenarios()[name], &shell{t: s.t, home: home}, cluster, NewApplication()}
	e.application.connect = func(Record) roles.API { return cluster.api }
	s.t.Cleanup(e.application.Close)

	r := Record{Drill: name}
	must.NoError(s.t, cluster.prepare(ctx, &r))
	r.Story = must.Get(e.stage(ctx))
	must.NoError(s.t, e.application.SaveDrill(ctx, r))
	e.transcript = r.Story
	e.follow(step{commands: "cd " + cluster.dir + " && . ./env"})
	return e
}

func (e emergency) requireMended(ctx context.Context) error {
	if err := e.cluster.requireWhole(ctx); err != nil {
		return err
	}
	if e.check != nil {
		if err := e.check(ctx); err != nil {
			return err
		}
	}
	r := must.Get(e.application.LoadDrill(ctx))
	lost, err := r.lostWrites(ctx, e.cluster.api)
	if len(lost) > 0 {
		return fmt.Errorf("the acknowledged writes %v are lost", lost)
	}
	return err
}

// agentReportsMissingCA tests the metric behind the alert that calls for the procedure of a new CA.
func agentReportsMissingCA(t *testing.T, programs string) {
	if !world.Enter(t) {
		return
	}
	s := newSite(t, programs+"/hostcheck", servertest.Program(t), 512)
	s.nodes = s.nodes[:1]
	must.Get(0, s.Up(t.Context()))
	client := &http.Client{Transport: s.access.Authority.Transport(s.access.Authority.ClientTLS())}
	await := func(series string) {
		eventually.Succeeds(t, series, world.Patience, func() error {
			response, err := client.Get("https://" + s.access.Hosts[0] + ":9810/metrics")
			if err != nil {
				return err
			}
			defer response.Body.Close()
			if page, _ := io.ReadAll(response.Body); !strings.Contains(string(page), series+"\n") {
				return errors.New("the agent does not export it")
			}
			return nil
		})
	}
	await(`hostcheck_role_missing_cas{role="strongroom-snapshot"} 0`)
	must.Get(s.access.Authority.Successor())
	s.material[0].CA = s.CA()
	must.Get(0, errors.Join(s.SwitchOff("vault-1"), s.SwitchOn(t.Context(), "vault-1")))
	await(`hostcheck_role_missing_cas{role="strongroom-snapshot"} 1`)
	await("hostcheck_roles_readable 1")
}

// shell is the operator's terminal. The operator confirms everything.
type shell struct {
	t          *testing.T
	home       string
	transcript string
}

var (
	// looks matches commands that change nothing. The operator repeats them until they print what the page shows, which
	// may be an error.
	looks = regexp.MustCompile(`imagebuild node (status|logs)|autopilot state|^\s*vault login`)
	// copied are the words in capitals, and where the operator finds their values.
	copied = map[string]*regexp.Regexp{
		"BACKUP":     regexp.MustCompile(`backup is (\S+),`),
		"ROOT-TOKEN": regexp.MustCompile(`Initial Root Token: (\S+)`),
	}
)

// run keeps the directory and the exported variables from one call to the next.
func (sh *shell) run(commands string) (string, error) {
	for word, source := range copied {
		if found := source.FindStringSubmatch(sh.transcript); found != nil {
			commands = strings.ReplaceAll(commands, word, found[1])
		}
	}
	script := `. ~/state; trap '{ export -p; printf "cd %q\n" "$PWD"; } > ~/state' EXIT; set -e; ` + onOwnComputers(commands)
	bash := exec.CommandContext(sh.t.Context(), "bash", "-c", script)
	bash.Env = []string{"HOME=" + sh.home, "PATH=" + sh.home + ":/usr/bin:/bin"}
	bash.Stdin = commandtest.Agreeing(sh.t)
	bash.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // No question goes to the terminal of the test.
	out, err := bash.CombinedOutput()
	sh.transcript += string(out)
	return string(out), err
}

func (sh *shell) follow(s step) string {
	sh.t.Helper()
	looking := looks.MatchString(s.commands) && len(s.prints) > 0
	var limit time.Duration // a step that changes something runs only once
	if looking {
		limit = world.Patience
	}
	var out string
	var err error
	var missing []string
	began := time.Now()
	done := eventually.Within(limit, func() bool {
		out, err = sh.run(s.commands)
		missing = docstest.Missing(out, s.prints)
		return len(missing) == 0 && (err == nil || looking)
	})
	sh.t.Logf("%s\n$ %s\n%s", time.Since(began).Round(time.Second), strings.TrimSpace(s.commands), out)
	if !done {
		sh.t.Fatalf("the commands have failed (%v), or have not printed %q", err, missing)
	}
	return out
}
