//go:build bake && slow

package story

import (
	"bufio"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"
	"golang.org/x/sync/errgroup"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// operation is something that people wait for.
type operation struct {
	what    string
	prepare func(*timedLab) // is not timed; may be nil
	script  string
	// byHand describes the floor, to which the script's own bake is added.
	byHand string
	floor  func(*plainCluster)
	// beginsOff means that the servers are killed before the floor is timed.
	beginsOff bool
	// readsData means that the operation may take ten times as long at ten times the size.
	readsData bool
	goal      float64 // 0: usualGoal
	// hasClients means that an application writes meanwhile.
	hasClients bool
}

const (
	usualGoal  = 1.25
	usualSlack = 2 * time.Second
)

// operations are in the order of a cluster's life. Each begins with the cluster that the one before has left.
var operations = []operation{
	{what: "the first `up`", script: up, byHand: "the bake, and three servers becoming voters", floor: (*plainCluster).form, goal: 1},
	{what: "an idle `up`", prepare: (*timedLab).fill, script: up, byHand: "asking each server", floor: (*plainCluster).awaitHealth},
	{what: "`status`", script: "imagebuild status try || test $? = 2", byHand: "asking each server", floor: (*plainCluster).awaitHealth},
	{what: "a reload of the firewall", prepare: edits("try/"+containersFile, `egress += \[`, `$0"host.lab:5432"`), script: up,
		byHand: "signalling each server", floor: (*plainCluster).reload},
	{what: "a reload that restarts the servers", prepare: edits("try/"+containersFile, `ui = false`, "$0\ncache_size = 100000"), script: up,
		byHand: "a rolling restart", floor: (*plainCluster).restartInTurn},
	{what: "an upgrade", prepare: edits("try/image/image.pkr.hcl", `parameters = \{`, "$0\ncertificate_days = \"7\""), script: up,
		byHand: "the bake, a backup and a rolling restart", floor: (*plainCluster).upgrade, hasClients: true},
	{what: "a replacement", script: up + " --replace-machine try-3", byHand: "a backup, a removal and a join", floor: (*plainCluster).replace, readsData: true},
	{what: "`up` after a power cut", prepare: (*timedLab).cutPower, script: up, byHand: "starting and unsealing", floor: (*plainCluster).revive,
		beginsOff: true},
	{what: "a search of the audit log", script: "imagebuild audit try --path secret/data/7 | grep secret/data/7",
		byHand: "jq on the servers' files", floor: (*plainCluster).searchAuditLog, readsData: true},
	{what: "a rekey", script: "imagebuild rekey start try --yes; imagebuild rekey approve try --yes; " + up,
		byHand: "a rekey with a new data key, between two backups", floor: (*plainCluster).rekey},
	{what: "a lock-out", script: "rm try/keys/admins/leaver.pub; " + up, byHand: "a new CA for logins, and a revocation", floor: (*plainCluster).lockOut},
	{what: "a change of the CA", script: up + " --replace-key next-ca; " + up + " --replace-key ca",
		byHand: "new certificates, and signalling each server", floor: (*plainCluster).changeCA},
	{what: "a restore", prepare: (*timedLab).loseCluster, script: up + " --restore try/backups",
		byHand: "a restore, and two joins", floor: (*plainCluster).restore, beginsOff: true, readsData: true},
	{what: "`destroy`", script: "imagebuild destroy try --yes --cluster try", byHand: "a backup, and stopping each server", floor: (*plainCluster).destroy, readsData: true},
}

// size is how much a cluster contains.
type size struct{ holders, secrets, backups int }

var (
	usualSize = size{holders: 1, secrets: 200, backups: 3}
	tenfold   = size{holders: 10, secrets: 2000, backups: 30}
)

// BenchmarkOperations times a lab of three containers through its command line, beside the same work on plain servers.
func BenchmarkOperations(b *testing.B) {
	var floors map[string]time.Duration
	usual := map[string]cost{}
	b.Run("plain", func(b *testing.B) { floors = measureFloors(b) })
	b.Run("usual", func(b *testing.B) {
		newTimedLab(b, usualSize).live(func(o operation, c cost) {
			usual[o.what] = c
			benchtest.Report(b, o.besideFloor(c, floors[o.what]))
		})
	})
	b.Run("tenfold", func(b *testing.B) {
		newTimedLab(b, tenfold).live(func(o operation, c cost) {
			benchtest.Report(b, o.besideUsualSize(c, usual[o.what]))
		})
	})
}

// cost is what a script has taken.
type cost struct {
	took, bake time.Duration
	memory     int64 // the most bytes that one of its processes has had
	remark     string
}

func (o operation) besideFloor(c cost, floor time.Duration) benchtest.Row {
	row := benchtest.Row{What: o.what + c.remark, Took: c.took, Goal: o.goal}
	if floor > 0 { // -bench may select one part.
		row.Peer = o.byHand
		row.PeerTook = floor + c.bake
	}
	if o.goal == 0 {
		row.Goal = usualGoal
		row.Slack = usualSlack
	}
	return row
}

func (o operation) besideUsualSize(c, usual cost) benchtest.Row {
	row := benchtest.Row{What: fmt.Sprintf("%s at ten times the size (%d MiB)%s", o.what, c.memory>>20, c.remark), Took: c.took,
		Goal: usualGoal, Slack: usualSlack}
	if usual.took > 0 {
		row.Peer = fmt.Sprintf("the usual size (%d MiB)", usual.memory>>20)
		row.PeerTook = usual.took
	}
	if o.readsData {
		row.Goal = 10
	}
	return row
}

// timedLab has one admin besides alice, who leaves.
type timedLab struct {
	*user
	size
}

// newTimedLab gives alice enough of the holders' keys, so that no operation waits for another person.
func newTimedLab(b *testing.B, s size) *timedLab {
	l := &timedLab{install(b, emptyDisk(b)), s}
	l.makeKey("leaver")
	keys := []string{l.makeKey("alice")}
	flags := "--platform container --admin alice --admin leaver=leaver.pub --holder alice=alice.pub"
	for i := range s.holders - 1 {
		name := fmt.Sprint("holder", i)
		keys = append(keys, l.makeKey(name))
		flags += fmt.Sprintf(" --holder %[1]s=%[1]s.pub", name)
	}
	threshold := min(2, s.holders)
	identity := filepath.Join(l.home, identityFile)
	must.NoError(b, os.MkdirAll(filepath.Dir(identity), 0o700))
	must.NoError(b, os.WriteFile(identity, []byte(strings.Join(keys[:threshold], "\n")), 0o600))
	l.writeDirectory(fmt.Sprint(flags, " --threshold ", threshold))
	return l
}

// makeKey writes a person's public key, and returns the private one.
func (l *timedLab) makeKey(name string) string {
	key := must.Get(agekey.Generate())
	must.NoError(l.t, os.WriteFile(filepath.Join(l.home, name+".pub"), []byte(key.Recipient().String()+"\n"), 0o600))
	return key.String()
}

func (l *timedLab) live(report func(operation, cost)) {
	for _, o := range operations {
		if o.prepare != nil {
			o.prepare(l)
		}
		var c cost
		measure := func() { c = l.measure(o.script) }
		if o.hasClients {
			sent, failed := l.writeDuring(measure)
			c.remark = fmt.Sprintf(", in which %d of %d requests fail", failed, sent)
		} else {
			measure()
		}
		report(o, c)
	}
}

var (
	stepBegins = regexp.MustCompile(`^\[\d+/\d+\] `)
	bakeBegins = regexp.MustCompile(`^\[\d+/\d+\] Bake `)
)

// measure logs each line with its time, which shows where an operation waits.
func (l *timedLab) measure(script string) (c cost) {
	shell := l.shell(script)
	output := must.Get(shell.StdoutPipe())
	shell.Stderr = shell.Stdout
	l.t.Log("$", script)
	began := time.Now()
	must.NoError(l.t, shell.Start())
	var bakeBegan time.Time
	for lines := bufio.NewScanner(output); lines.Scan(); {
		l.t.Logf("%5.1f %s", time.Since(began).Seconds(), lines.Text())
		switch {
		case bakeBegins.Match(lines.Bytes()):
			bakeBegan = time.Now()
		case stepBegins.Match(lines.Bytes()) && !bakeBegan.IsZero():
			c.bake += time.Since(bakeBegan)
			bakeBegan = time.Time{}
		}
	}
	must.NoError(l.t, shell.Wait())
	c.took = time.Since(began)
	c.memory = shell.ProcessState.SysUsage().(*syscall.Rusage).Maxrss << 10
	return c
}

func edits(file, pattern, replacement string) func(*timedLab) {
	return func(l *timedLab) { l.edit(file, pattern, replacement) }
}

func (l *timedLab) fill() {
	l.types(login + "vault secrets enable -path=secret kv-v2")
	writeSecrets(l.t, l.client(), l.secrets)
	for range l.backups - 1 {
		l.types("imagebuild snapshot take try --yes; sleep 1") // An archive is named after its second.
	}
	l.types("imagebuild snapshot fetch try; " + up)
}

func (l *timedLab) cutPower() { l.types("imagebuild lab kill try --yes") }

func (l *timedLab) loseCluster() {
	l.types("imagebuild snapshot take try --yes; imagebuild snapshot fetch try; imagebuild lab remove try --yes")
}

// writeSecrets writes secrets of 10 kB, which hardly compress.
func writeSecrets(t testing.TB, client *api.Client, count int) {
	var writers errgroup.Group
	writers.SetLimit(8)
	for i := range count {
		writers.Go(func() error {
			value := make([]byte, 7500)
			_, _ = rand.Read(value)
			return wait.Every(time.Second).Times(5).Retry(t.Context(), func() error { // A new engine refuses writes for a moment.
				_, err := client.KVv2("secret").Put(t.Context(), fmt.Sprint(i), map[string]any{"value": value})
				return err
			})
		})
	}
	must.NoError(t, writers.Wait())
}
