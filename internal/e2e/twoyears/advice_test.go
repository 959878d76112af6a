package twoyears

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	maxRounds = 60
	// maxRepeats is how often status may give the same advice, beyond one attempt at each of its tasks.
	maxRepeats = 3
	// maxReferrals is how many commands in a row may refer to a further one, before the admin asks status again.
	maxReferrals = 5
	// pause lets the nodes notice what a command has done.
	pause = 5 * time.Second
)

// settle follows the advice of status until it exits with 0, and then asks the oracle.
func (s *story) settle() {
	seen := map[string]int{}
	for range maxRounds {
		tasks, isGreen := s.status(s.onDuty.computer)
		if isGreen {
			s.dead = ""
			s.requireRecoverable(s.onDuty.computer)
			s.publish(s.onDuty.computer)
			return
		}
		advice := fmt.Sprint(tasks)
		repeats := seen[advice]
		seen[advice]++
		if len(tasks) == 0 || repeats > len(tasks)+maxRepeats {
			s.t.Fatalf("the advice of status goes in a circle: %s", advice)
		}
		if repeats > 0 {
			time.Sleep(time.Duration(repeats) * pause)
		}
		s.followList(tasks[repeats%len(tasks):], maxReferrals)
	}
	s.t.Fatalf("status has not returned to 0 within %d tasks", maxRounds)
}

type statusReport struct {
	Tasks     []clusterdir.Task
	Directory struct{ Differences []string }
}

// status turns a failure into a task.
func (s *story) status(c *computer) (_ []clusterdir.Task, isGreen bool) {
	r := s.run(c, "imagebuild status prod --format json")
	if r.status == failed {
		return []clusterdir.Task{{Text: r.failure()}}, false
	}
	var report statusReport
	must.NoError(s.t, json.Unmarshal([]byte(r.stdout), &report))
	for _, task := range report.Tasks {
		fmt.Fprintln(&s.details, "*", task.Text, task.Commands)
	}
	if s.checksAgreement {
		s.requireAgreement(c, report, r.status == 0)
	}
	tasks := where(report.Tasks, func(task clusterdir.Task) bool { return !needsNewerSoftware.MatchString(task.Text) })
	onlySoftwareIsOld := r.status == hasTasks && len(tasks) == 0 && len(report.Tasks) > 0
	return tasks, r.status == 0 || onlySoftwareIsOld
}

// needsNewerSoftware matches the advice that no story can follow, because Debian and the vendors stay in the present.
var needsNewerSoftware = regexp.MustCompile(`^image\.(packages|server-support) on |the server's release \S+ (has ended|still has support)`)

var (
	forHolders = regexp.MustCompile(`^imagebuild (unseal|rekey approve|generate-root approve|shares fetch)`)
	onlyShows  = regexp.MustCompile(`^imagebuild (node logs|status|rekey status)|--dry-run|--expiry`)
	// remedy matches the commands within a sentence that destroy no cluster, and have no placeholder.
	remedy = regexp.MustCompile(`imagebuild (up|unseal|rekey start|rekey cancel|certificate sign) prod( --(replace-machine [\w,-]+|replace-key [\w-]+|allow-outdated|overrule|accept-expired))*( --)?`)
)

// followList ends with the first change by the admin, which may outdate the rest.
func (s *story) followList(tasks []clusterdir.Task, referrals int) {
	for _, task := range tasks {
		s.follow(task, referrals)
		commands := strings.Join(task.Commands, "\n")
		onlyCommits := strings.HasPrefix(commands, "git -C prod add")
		if !forHolders.MatchString(commands) && !onlyShows.MatchString(commands) && !onlyCommits {
			return
		}
	}
}

func (s *story) follow(task clusterdir.Task, referrals int) {
	s.note("  " + strings.Join(strings.Fields(task.Text), " "))
	commands := task.Commands
	replaceDead := up + " --replace-machine " + s.dead
	switch {
	case s.dead != "" && strings.Contains(task.Text, replaceDead):
		commands = []string{replaceDead}
	case strings.Contains(task.Text, "add machines first") && len(s.machines) == 1:
		s.machinesCome()
		commands = []string{up}
	case s.replaceCredentials(fmt.Sprint(task)):
		commands = where(commands, func(line string) bool { return !strings.HasPrefix(line, "age ") })
	case s.markIfNamed(task.Text):
	case len(commands) == 0 && s.repairIfNamed(task.Text):
	case len(commands) == 0:
		commands = firstRemedy(task.Text)
	}
	for _, line := range commands {
		switch {
		case onlyShows.MatchString(line):
		case forHolders.MatchString(line):
			s.askHolders(task.Text, line)
		default:
			s.administer(line, referrals)
		}
	}
}

func firstRemedy(text string) []string {
	for _, line := range remedy.FindAllString(text, -1) {
		if hasOtherFlags := strings.HasSuffix(line, "--"); !hasOtherFlags {
			return []string{line}
		}
	}
	return nil
}

// administer has the admin run a command, and do what it asks for in turn.
func (s *story) administer(line string, referrals int) {
	run := s.run
	if strings.HasPrefix(line, up) {
		run = s.runUp
	}
	r := run(s.onDuty.computer, line)
	if r.status == interrupted && strings.Contains(line, "--restore") { // Otherwise the admin asks status how to go on.
		r = run(s.onDuty.computer, line)
	}
	if strings.Contains(r.stdout, "Commit prod") && !s.forgetful {
		s.publish(s.onDuty.computer)
	}
	switch {
	case referrals == 0, strings.HasPrefix(line, "git"):
	case r.status == failed:
		s.follow(clusterdir.Task{Text: r.failure()}, min(referrals-1, 1))
	case r.status == waitsForPeople:
		s.followList(r.tasks(), referrals-1)
	}
}

// askHolders asks those whom a task names. Otherwise it asks all for a rekey, and no more than enough to unseal.
func (s *story) askHolders(text, line string) {
	asked := where(s.holders(), func(p *person) bool { return strings.Contains(text, p.owner+" ") })
	enough := len(s.people)
	switch {
	case strings.Contains(line, "rekey"):
		asked = s.holders()
	case len(asked) == 0:
		asked = where(s.holders(), (*person).hasKey)
		enough = s.threshold
	}
	for _, p := range asked {
		if !p.hasKey() {
			s.happens("%s notices the loss, and sends a new key.", p.owner)
			s.replaceKey(p)
			continue
		}
		s.pull(p.computer)
		r := s.run(p.computer, line)
		if r.status == 0 {
			enough--
		}
		if enough == 0 || strings.Contains(r.stderr, "no rekey is running") || strings.Contains(r.stdout+r.stderr, "The root token is ready") {
			return
		}
	}
}
