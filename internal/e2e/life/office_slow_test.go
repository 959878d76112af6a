//go:build slow

package life

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/testkit/accounttest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

const (
	inventory = "prod/rack.hcl"
	template  = "prod/" + bake.TemplateFile

	patience = 2 * world.Patience // for each command
)

// office is what the people share: the installed programs, and a git repository.
type office struct {
	t           testing.TB
	dir         string // stays if the test fails
	server      string
	environment []string

	began      time.Time
	transcript proctest.Log
	output     io.Writer
}

// newOffice installs the programs in a directory, the server, and this program as Packer.
func newOffice(t testing.TB, programs string) *office {
	o := &office{t: t, dir: must.Get(os.MkdirTemp("", "life")), server: servertest.Program(t), began: time.Now()}
	file := must.Get(os.Create(o.dir + "/transcript.log"))
	o.output = io.MultiWriter(&o.transcript, file, t.Output())
	t.Cleanup(func() {
		file.Close()
		if !t.Failed() {
			must.NoError(t, os.RemoveAll(o.dir))
		}
	})
	o.say("test", "After a failure, all files stay in "+o.dir)

	bin := o.dir + "/bin"
	must.NoError(t, os.Mkdir(bin, 0o755))
	must.NoError(t, os.Symlink(o.server, bin+"/vault"))
	must.NoError(t, os.Symlink(must.Get(os.Executable()), bin+"/packer"))
	o.environment = []string{"PATH=" + programs + ":" + bin + ":/usr/bin:/bin"}
	run("", "git", "init", "--bare", "--initial-branch=main", o.dir+"/origin")
	return o
}

// say adds a line to the transcript.
func (o *office) say(who, line string) {
	fmt.Fprintf(o.output, "%6.1f %-7s %s\n", time.Since(o.began).Seconds(), who, line)
}

// person is a shell of somebody who has a home directory and an SSH key.
type person struct {
	*office
	name, home string
	variables  []string
}

func (o *office) hire(name string) *person {
	p := &person{office: o, name: name, home: filepath.Join(o.dir, name)}
	p.variables = append([]string{"HOME=" + p.home, "USER=" + name}, o.environment...)
	must.NoError(o.t, os.MkdirAll(p.path(".ssh"), 0o700))
	run("", "ssh-keygen", "-t", "ed25519", "-N", "", "-C", name+"@laptop", "-f", p.path(".ssh/id_ed25519"))
	write(p.path(".gitconfig"), fmt.Appendf(nil, "[user]\nname = %[1]s\nemail = %[1]s@example.net\n", name))
	must.NoError(o.t, os.Mkdir(p.path("prod"), 0o755))
	return p
}

func (p *person) path(name string) string { return filepath.Join(p.home, name) }

func (p *person) reads(name string) string { return string(must.Get(os.ReadFile(p.path(name)))) }

func (p *person) publicKey() []byte { return []byte(p.reads(".ssh/id_ed25519.pub")) }

func (p *person) collectsKeys(people ...*person) {
	for _, other := range people {
		write(p.path(other.name+".pub"), other.publicKey())
	}
}

func (p *person) record() clusterdir.Record {
	return must.Get(clusterdir.Directory(p.path("prod")).Record())
}

// edits replaces the first match of a pattern in a file.
func (p *person) edits(name, pattern, replacement string) {
	p.t.Helper()
	text := p.reads(name)
	at := regexp.MustCompile(pattern).FindStringIndex(text)
	if at == nil {
		p.t.Fatalf("%s has no match for %s:\n%s", name, pattern, text)
	}
	write(p.path(name), []byte(text[:at[0]]+replacement+text[at[1]:]))
}

func (p *person) git(arguments ...string) string {
	p.t.Helper()
	git := exec.Command("git", arguments...)
	git.Dir = p.path("prod")
	git.Env = p.variables
	out, err := git.CombinedOutput()
	if err != nil {
		p.t.Fatalf("%s: %s: %v: %s", p.name, git, err, out)
	}
	return string(out)
}

// sharesWith commits and pushes the directory. The others pull it, which fails if their commands have left a conflict.
func (p *person) sharesWith(others ...*person) {
	p.t.Helper()
	p.joinsRepository()
	p.sharesBackups()
	p.git("add", "--all")
	p.git("commit", "--allow-empty", "--message", "Keep the cluster")
	p.git("push", "origin", "main")
	for _, other := range others {
		other.joinsRepository()
		other.git("pull", "--ff-only", "origin", "main")
	}
}

func (p *person) joinsRepository() {
	p.git("init", "--initial-branch=main")
	p.git("config", "remote.origin.url", p.dir+"/origin")
}

// sharesBackups makes prod/backups a link to the office's folder, as a team without an object store does once. After that,
// it uses the folder under another user id than the one that has filled it.
func (p *person) sharesBackups() {
	own, shared := p.path("prod/backups"), p.dir+"/backups"
	if _, err := os.Stat(shared); err == nil {
		must.NoError(p.t, accounttest.Colleague.Use(shared))
		return
	}
	must.NoError(p.t, os.MkdirAll(own, 0o700))
	must.NoError(p.t, os.Rename(own, shared))
	must.NoError(p.t, os.Symlink(accounttest.Share(p.t, shared), own))
	// This is the effect of the run of up that the manual asks for, which the cluster may not be ready for.
	snapshot.Copies(shared).OpenToTeam()
	must.NoError(p.t, clusterdir.Directory(p.path("prod")).MarkBackups(p.t.Context()))
}

func write(path string, content []byte) {
	must.Do(os.MkdirAll(filepath.Dir(path), 0o755))
	must.Do(os.WriteFile(path, content, 0o644))
}

// run runs a tool of the test itself, and panics if it fails.
func run(input, program string, arguments ...string) string {
	tool := exec.Command(program, arguments...)
	tool.Stdin = strings.NewReader(input)
	out, err := tool.CombinedOutput()
	if err != nil {
		panic(fmt.Sprintf("%s: %v: %s", tool, err, out))
	}
	return string(out)
}
