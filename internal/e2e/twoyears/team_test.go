package twoyears

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/platform/vm"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	keyFile   = ".config/strongroom/identity.txt"
	inventory = "prod/container.hcl"
	copies    = "prod/backups"
)

// founders are the first key holders. The first two are admins too.
var founders = []string{"alice", "bob", "carol", "dave"}

type person struct {
	*computer
	isAdmin, isHolder bool
	// lostKey is the day on which the person has lost their key without noticing it, or zero.
	lostKey time.Time
}

// computer has a private key, and a clone of the directory in prod.
type computer struct {
	owner, home string
	key         *age.X25519Identity
}

func (c *computer) path(name string) string { return filepath.Join(c.home, name) }
func (c *computer) read(name string) string { return string(must.Get(os.ReadFile(c.path(name)))) }
func (c *computer) remove(name string)      { must.Do(os.RemoveAll(c.path(name))) }

func (c *computer) write(name, content string) {
	c.remove(name) // It may be a hard link.
	must.Do(os.MkdirAll(filepath.Dir(c.path(name)), 0o700))
	must.Do(os.WriteFile(c.path(name), []byte(content), 0o600))
}

func (c *computer) glob(pattern string) []string { return must.Get(fs.Glob(os.DirFS(c.home), pattern)) }

// edit replaces the matches of a pattern in the inventory.
func (c *computer) edit(pattern, replacement string) {
	before := c.read(inventory)
	after := regexp.MustCompile(pattern).ReplaceAllString(before, replacement)
	if after == before {
		panic("the inventory has no match for " + pattern)
	}
	c.write(inventory, after)
}

func newKey() *age.X25519Identity { return must.Get(agekey.Generate()) }

func (s *story) emptyComputer(owner string, key *age.X25519Identity) *computer {
	c := &computer{owner: owner, key: key, home: must.Get(os.MkdirTemp(s.dir, owner+"-"))}
	c.write(keyFile, key.String()+"\n")
	c.write(".gitconfig", fmt.Sprintf(gitConfig, owner))
	c.write(".config/git/ignore", "lab.state\n")
	return c
}

func (s *story) newComputer(owner string, key *age.X25519Identity) *computer {
	c := s.emptyComputer(owner, key)
	s.clone(c)
	return c
}

// labState contains the machines. Each clone has a link to it, so that the whole team works on one lab.
func (s *story) labState() string { return filepath.Join(s.dir, "lab.state") }

func (s *story) attach(c *computer) { must.Do(os.Symlink(s.labState(), c.path("prod/lab.state"))) }

// discard frees the space of a computer. The lab's process may still use its link.
func (c *computer) discard() { c.remove("prod/out") }

func (s *story) admins() []*person { return where(s.people, func(p *person) bool { return p.isAdmin }) }
func (s *story) holders() []*person {
	return where(s.people, func(p *person) bool { return p.isHolder })
}

func (p *person) hasKey() bool { return p.lostKey.IsZero() }

func (p *person) publicFiles() []string {
	var files []string
	if p.isAdmin {
		files = append(files, "prod/keys/admins/"+p.owner+".pub")
	}
	if p.isHolder {
		files = append(files, "prod/keys/holders/"+p.owner+".pub")
	}
	return files
}

// enter has the admin put a person's present key into the directory.
func (s *story) enter(p *person) {
	for _, file := range p.publicFiles() {
		s.onDuty.write(file, p.key.Recipient().String()+"\n")
	}
}

func (s *story) takeOver(admin *person) {
	s.onDuty = admin
	s.pull(admin.computer)
}

// makeTemplate saves the founders' keys and a new directory with its image, so that the seeds share one bake.
func (s *story) makeTemplate(template string) {
	c := s.emptyComputer(founders[0], newKey())
	flags := []string{"--platform", "container", "--nodes", "1", "--threshold", strconv.Itoa(s.threshold)}
	for i, name := range founders {
		key := c.key
		if i > 0 {
			key = newKey()
		}
		c.write(name+".key", key.String())
		named := name + "=" + key.Recipient().String()
		flags = append(flags, "--holder", named)
		if i < 2 {
			flags = append(flags, "--admin", named)
		}
	}
	s.prepare(c, flags)
	s.attach(c)
	createsMachine := regexp.MustCompile(`^\[\d+/\d+\] Create the machine`)
	if s.runUntil(c, up, createsMachine.MatchString).status != interrupted {
		s.t.Fatal("up has not got past the bake")
	}
	s.destroyAll()
	for _, name := range append(c.glob("prod/"+vm.TicketFiles), "prod/lab.state", "prod/out/packer", "prod/bootstrap.state") {
		c.remove(name)
	}
	must.NoError(s.t, os.Rename(c.home, template))
}

func (s *story) begin(template string) {
	for i, name := range founders {
		key := must.Get(age.ParseX25519Identity(string(must.Get(os.ReadFile(filepath.Join(template, name+".key"))))))
		s.people = append(s.people, &person{computer: s.emptyComputer(name, key), isAdmin: i < 2, isHolder: true})
	}
	s.onDuty = s.people[0]
	copyTree(filepath.Join(template, "prod"), s.onDuty.path("prod"))
	s.attach(s.onDuty.computer)
	if s.bucket == nil {
		s.shareBackups(s.onDuty.computer)
	}
	s.addServices()
	s.createRepository(s.onDuty.computer)
	for _, p := range s.people[1:] {
		s.clone(p.computer)
	}
	s.happens("alice has run init. Two of alice, bob, carol and dave can unseal, and alice and bob are admins.")
}

// copyTree links large files, which nothing changes in place. A missing folder is empty.
func copyTree(from, to string) {
	must.Do(os.MkdirAll(to, 0o700))
	entries, _ := os.ReadDir(from)
	for _, entry := range entries {
		source := filepath.Join(from, entry.Name())
		target := filepath.Join(to, entry.Name())
		switch {
		case entry.IsDir():
			copyTree(source, target)
		case must.Get(entry.Info()).Size() > 1<<20:
			must.Do(os.Link(source, target))
		default:
			must.Do(os.WriteFile(target, must.Get(os.ReadFile(source)), 0o600))
		}
	}
}
