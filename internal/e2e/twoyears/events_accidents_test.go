package twoyears

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// ofAccidents need a bucket, a clean clone and a cluster that serves. None of them shows on the nodes.
var ofAccidents = []event{
	{1, (*story).copyIsPractised},
	{1, (*story).bucketKeyIsRotated},
	{1, (*story).largeBackupRots},
	{1, (*story).rekeyStaysOnBranch},
	{1, (*story).backupVanishes},
	{1, (*story).imageRots},
}

// backUpNewSecret makes a backup that no earlier one can stand in for.
func (s *story) backUpNewSecret() {
	s.storeSecret()
	s.backedUp = s.now()
	s.expect(s.onDuty.computer, takeBackup, 0, "")
}

func (s *story) copyIsPractised() bool {
	s.happens("%s practises a restore in another lab. That copy writes a backup to the same bucket.", s.onDuty.owner)
	drill := s.fork(fmt.Sprint("practice-", len(s.secrets)))
	drill.expect(drill.onDuty.computer, fetchBackup, 0, "")
	archive, _, err := lastBackup(drill.onDuty.computer)
	must.NoError(s.t, err)
	s.backUpNewSecret()
	drill.administer(up+" --restore "+archive, maxReferrals)
	drill.expect(drill.onDuty.computer, takeBackup, 0, "")
	drill.destroyAll()
	return true
}

// fork returns the same people with new laptops, other machines and a repository of their own.
func (s *story) fork(name string) *story {
	dir := filepath.Join(s.dir, name)
	f := &story{site: s.another(dir), t: s.t, dir: dir, seed: s.seed, random: s.random, threshold: s.threshold, record: s.record}
	must.NoError(s.t, os.MkdirAll(f.labState(), 0o700))
	s.git(s.onDuty.computer, "init", "--bare", f.origin())
	s.git(s.onDuty.computer, "push", f.origin(), "main")
	for _, p := range s.people {
		twin := *p
		twin.computer = f.newComputer(p.owner, p.key)
		f.people = append(f.people, &twin)
		if p == s.onDuty {
			f.onDuty = &twin
		}
	}
	return f
}

func (s *story) bucketKeyIsRotated() bool {
	s.happens("%s sends the nodes a new key of the bucket and revokes the old one, but forgets the directory.", s.onDuty.owner)
	c := s.onDuty.computer
	s.issueBucketKey()
	c.write("id.txt", s.issued[accessFile])
	c.write("secret.txt", s.issued[secretFile])
	s.expect(c, "imagebuild node reload prod --all --credential strongroom.snapshot.access=id.txt --credential strongroom.snapshot.secret=secret.txt", 0, "")
	s.bucket.revokeEarlierKeys()
	s.backUpNewSecret()
	return true
}

const (
	// The ballast is larger than a backup that one would read at each status.
	ballastEntries = 38
	ballastSize    = 900 << 10
)

func (s *story) largeBackupRots() bool {
	s.happens("The data grows to %d MiB. A bit flips in the newest backup.", ballastEntries*ballastSize>>20)
	var names []string
	for i := range ballastEntries {
		names = append(names, fmt.Sprint("ballast-", i))
	}
	fill := func(value string) { must.NoError(s.t, s.writeSecrets(s.onDuty.computer, value, names...)) }
	fill(strings.Repeat("x", ballastSize)) // The server encrypts before it compresses.
	s.backUpNewSecret()
	s.bucket.flipBit(s.bucket.newestBackup())
	fill("none")
	return true
}

func (s *story) backupVanishes() bool {
	s.happens("The newest backup is deleted from the bucket, and its manifest stays.")
	s.backUpNewSecret()
	s.bucket.remove(s.bucket.newestBackup())
	return true
}

// rotNotice is the number of days after which status may no longer rely on somebody's reading of an image.
const rotNotice = 4

func (s *story) imageRots() bool {
	s.happens("A bit flips in the image in the bucket, and %d days pass.", rotNotice)
	for _, name := range where(s.bucket.images(), s.bucket.isIntact) {
		s.bucket.flipBit(name)
	}
	s.days += rotNotice
	s.pass(rotNotice)
	return true
}

func (s *story) rekeyStaysOnBranch() bool {
	s.branch = fmt.Sprint("change-", len(s.secrets))
	s.happens("%s makes the next change on the branch %s, and merges it only if status asks for that.", s.onDuty.owner, s.branch)
	s.git(s.onDuty.computer, "switch", "--create", s.branch)
	s.git(s.onDuty.computer, "push", "--set-upstream", "origin", "HEAD")
	if !s.holderJoins() {
		s.holderLosesKey()
	}
	return true
}
