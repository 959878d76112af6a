package supervisor

import (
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

	"github.com/strongroom/strongroom/internal/platform/lab/drill"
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
	for _, d := range drill.All {
		for _, s := range d.Steps {
			if !slices.ContainsFunc(page[d.Name], func(on step) bool { return strings.HasSuffix(on.commands, "--do "+s.Name+"\n") }) {
				t.Errorf("the section %s does not name the step %s", d.Name, s.Name)
			}
		}
		if len(page[d.Name]) == 0 {
			t.Errorf("the section %s has no commands", d.Name)
		}
		delete(page, d.Name)
	}
	for name, steps := range page {
		if len(steps) > 0 && !slices.Contains([]string{holderLeaves, powerCut}, name) {
			t.Errorf("the section %s has commands, but no drill", name)
		}
	}
}

// quick are the drills of `make test`. The others restart all nodes in turn.
var quick = []string{"lost-quorum", "changed-addresses", "a-node-does-not-start"}

// Each drill is staged by the real imagebuild, and mended with the commands of the page.
func TestRunbooks(t *testing.T) {
	programs, page := world.Build(t, "hostcheck", "imagebuild"), procedures(t)
	var drills sync.WaitGroup
	slots := make(chan struct{}, 4)
	for _, d := range drill.All {
		if !testsuite.Slow && !slices.Contains(quick, d.Name) {
			continue
		}
		server := servertest.Program(t)
		drills.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			t.Run(d.Name, func(t *testing.T) {
				if world.Enter(t) {
					practise(t, d, page[d.Name], programs, server)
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

func practise(t *testing.T, d drill.Drill, steps []step, programs, server string) {
	dataMiB := 512
	if d.Name == "full-disk" {
		dataMiB = 96
	}
	s := newSite(t, programs+"/hostcheck", server, dataMiB)
	sh := s.stage(d.Name, programs, server)
	if out, err := sh.run("imagebuild lab drill --finish"); err == nil {
		t.Fatalf("the drill has broken nothing:\n%s", out)
	}
	if d.Name == "new-ca" && strings.HasPrefix(sh.follow(step{commands: "vault version"}), "OpenBao v2.5.") {
		sh.follow(step{commands: "imagebuild node recover generate-root"}) // as the first step says for that release
	}
	began := time.Now()
	for _, next := range steps {
		sh.follow(next)
	}
	took := time.Since(began).Round(time.Second)
	result := sh.follow(step{commands: "imagebuild lab drill --finish", prints: []string{"The drill is over."}})
	s.world.Summary(fmt.Sprintf("the procedure took %s. %s", took, result))
}

// stage starts the lab and a drill, and returns the shell that the drill describes.
func (s *site) stage(name, programs, server string) *shell {
	d := must.Get(drill.Find(name))
	const home, state = world.Directory + "/home", world.Directory + "/lab"
	s.world.Shell(`mkdir $1 && ln -s "$2/imagebuild" $1 && ln -s "$3" $1/vault && touch $1/state`, home, programs, server)
	s.supervise(state)
	sh := &shell{t: s.t, home: home}

	briefing := sh.follow(step{commands: "imagebuild lab --state " + state + " drill " + d.Name, prints: []string{d.Procedure()}})
	sh.follow(step{commands: regexp.MustCompile(`cd .* && .*`).FindString(briefing)})
	return sh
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
	looks = regexp.MustCompile(`imagebuild (node (status|logs)|lab drill --finish)|autopilot state|^\s*vault login`)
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
