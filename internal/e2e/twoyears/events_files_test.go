package twoyears

import (
	"fmt"
	"os"
	"path"
	"strings"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func (s *story) admitClient(c *computer) {
	c.edit(`api_clients += \[`, fmt.Sprintf(`${0}"198.18.%d.%d", `, s.random.IntN(256), s.random.IntN(256)))
}

func addRecipient(c *computer) {
	c.edit(`recipients += \[`, fmt.Sprintf(`${0}"%s", `, newKey().Recipient()))
}

func (s *story) settingIsEdited() bool {
	s.happens("%s adds a recipient of the backups.", s.onDuty.owner)
	addRecipient(s.onDuty.computer)
	return true
}

func (s *story) editsAreMerged() bool {
	s.happens("%s admits a client and runs up, and then merges a branch that adds a recipient.", s.onDuty.owner)
	branch := s.newComputer("branch", s.onDuty.key)
	addRecipient(branch)
	s.publish(branch)
	c := s.onDuty.computer
	s.admitClient(c)
	s.run(c, up)
	s.commit(c)
	s.pull(c)
	return true
}

func (s *story) changeIsReverted() bool {
	s.happens("%s admits a client, runs up, and reverts the whole commit.", s.onDuty.owner)
	c := s.onDuty.computer
	s.admitClient(c)
	s.run(c, up)
	s.publish(c)
	s.git(c, "revert", "--no-edit", "HEAD")
	return true
}

func (s *story) changeFails() bool {
	s.happens("%s tries a change that would shut the operators out, and discards it. Another change follows.", s.onDuty.owner)
	c := s.onDuty.computer
	c.edit(`operator \{ clients = .*`, `operator { clients = ["192.0.2.1"] }`)
	s.run(c, up)
	s.git(c, "checkout", ".")
	s.git(c, "clean", "--force", "-d")
	s.takeOver(pick(s, s.admins()))
	s.admitClient(s.onDuty.computer)
	if s.run(s.onDuty.computer, up).status == failed {
		s.t.Error("the discarded change holds up the next one")
	}
	return true
}

func (s *story) oldCopyIsApplied() bool {
	old := s.newComputer(s.onDuty.owner, s.onDuty.key)
	defer old.discard()
	commits := strings.Fields(s.git(old, "rev-list", "--first-parent", "HEAD"))
	back := int(s.random.Float64() * float64(len(commits)))
	s.happens("%s runs up in a copy that lacks the last %d commits.", old.owner, back)
	s.git(old, "reset", "--hard", commits[back])
	s.git(old, "update-ref", "refs/remotes/origin/main", "HEAD")
	s.run(old, up)
	return true
}

// damage is a deletion that nobody knows of.
type damage struct{ file, lastCommit string }

var deletable = []string{
	"up.state", "keys/shares", "keys/grants.json", "keys/directory.pub", "keys/threshold.txt", "keys/node-names.txt",
	"keys/backup.key.age", "keys/backup.pub", "keys/ca-key.pem.age", "keys/operator-ca.key.age",
	"keys/seed.key.age", "keys/signing.key.age", "keys/signing.pub", "monitoring",
}

func (s *story) fileIsDeleted() bool { return s.deleteFile(pick(s, deletable)) }

func (s *story) deleteFile(file string) bool {
	s.happens("A commit deletes %s.", file)
	c := s.onDuty.computer
	s.commit(c)
	s.damaged = damage{file, c.head()}
	c.remove("prod/" + file)
	s.publish(c)
	return true
}

// repairIfNamed gets a deleted file back from git, if a message names it.
func (s *story) repairIfNamed(message string) bool {
	name := strings.TrimSuffix(path.Base(s.damaged.file), ".age")
	isMissing := s.damaged.file != "" && len(s.onDuty.glob("prod/"+s.damaged.file)) == 0
	if !isMissing || !strings.Contains(message, name) {
		return false
	}
	s.run(s.onDuty.computer, fmt.Sprintf("git -C prod checkout %.8s -- %s", s.damaged.lastCommit, s.damaged.file))
	return true
}

func (s *story) cloneIsCleaned() bool {
	s.happens("%s deletes the files that git ignores, and empties the folder of the backups.", s.onDuty.owner)
	s.onDuty.discard()
	for _, name := range s.onDuty.glob(copies + "/*") {
		s.onDuty.remove(name)
	}
	return true
}

func (s *story) imageIsDeleted() bool {
	s.happens("%s deletes the large files among the backups.", s.onDuty.owner)
	for _, name := range s.onDuty.glob(keptImages) {
		s.onDuty.remove(name)
	}
	return true
}

func (s *story) backupRots() bool {
	archive, _, err := lastBackup(s.onDuty.computer)
	if err != nil {
		return false
	}
	s.happens("A bit flips in the newest backup of %s.", s.onDuty.owner)
	content := []byte(s.onDuty.read(archive))
	content[len(content)/2] ^= 1
	mode := must.Get(os.Stat(s.onDuty.path(archive))).Mode()
	s.onDuty.write(archive, string(content))
	must.Do(os.Chmod(s.onDuty.path(archive), mode))
	return true
}

func (s *story) laptopIsReinstalled() bool {
	p := pick(s, s.people)
	s.happens("%s gets a new laptop, and takes only the key along.", p.owner)
	s.publish(s.onDuty.computer)
	p.discard()
	p.computer = s.newComputer(p.owner, p.key)
	return true
}
