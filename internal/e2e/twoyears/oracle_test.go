package twoyears

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// The oracle uses git, age and the server's storage format, and none of the code with which status decides. Only the
// choice of a backup in the bucket is left to the command that a restore begins with.

const (
	dateInNames = "20060102T150405Z"
	keptImages  = copies + "/*.image.*"
	// maxBackupAge is the interval of the backups, and the two days for which they may stay on the nodes.
	maxBackupAge = 6*time.Hour + 2*day + time.Minute
)

// requireRecoverable is called when status has exited with 0 on a computer. The story goes on after a failure.
func (s *story) requireRecoverable(witness *computer) {
	if err := s.checkRecoverable(witness); err != nil {
		s.note("FAULT: " + hints.Render(err))
		s.t.Errorf("day %d: status exits with 0, but:\n%v", s.days, err)
	}
}

func (s *story) checkRecoverable(witness *computer) error {
	fresh := s.newComputer(witness.owner, witness.key)
	defer fresh.remove(".")
	if err := s.getBackups(fresh); err != nil {
		return err
	}
	name, taken, err := lastBackup(fresh)
	if err != nil {
		return err
	}
	archive := fresh.read(name)
	problems := []error{s.checkSecrets(fresh, archive, taken), s.checkImage(fresh), s.checkLockedOut(archive), s.checkSecondAccount()}
	if s.now().Sub(taken) > maxBackupAge {
		problems = append(problems, fmt.Errorf("the last backup is from %s", taken))
	}
	for _, p := range s.holders() {
		if !p.hasKey() && s.now().Sub(p.lostKey) > noticeTime {
			problems = append(problems, fmt.Errorf("%s has had no key since %s", p.owner, p.lostKey))
		}
	}
	return errors.Join(problems...)
}

// getBackups takes the step with which a restore begins on a new computer.
func (s *story) getBackups(fresh *computer) error {
	if s.bucket == nil {
		return nil // The clone links to the shared folder.
	}
	if r := s.run(fresh, fetchBackup); r.status != 0 {
		return errors.New("a fresh clone gets no backup: " + r.failure())
	}
	return nil
}

func lastBackup(c *computer) (archive string, taken time.Time, err error) {
	all := c.glob(copies + "/*.snap.age")
	if len(all) == 0 {
		return "", taken, errors.New("there is no backup away from the nodes")
	}
	archive = slices.Max(all)
	taken, err = time.Parse(dateInNames, strings.Split(archive, ".")[1])
	return archive, taken, err
}

func (s *story) secretsBefore(backup time.Time) []secret {
	return where(s.secrets, func(each secret) bool { return each.written.Before(backup) || !each.written.After(s.backedUp) })
}

func (s *story) checkSecrets(fresh *computer, archive string, taken time.Time) error {
	var plain []byte
	var err error
	for _, admin := range s.admins() {
		plain, err = openBackup(fresh, admin.computer, archive)
		if err != nil {
			return fmt.Errorf("%s cannot decrypt the last backup: %w", admin.owner, err)
		}
	}
	entries, err := s.unsealBackup(fresh, readSnapshot(bytes.NewReader(plain)))
	if err != nil {
		return err
	}
	all := bytes.Join(slices.Collect(maps.Values(entries)), nil)
	for _, each := range s.secretsBefore(taken) {
		if !bytes.Contains(all, []byte(each.value)) {
			return fmt.Errorf("the last backup lacks %s", each.name)
		}
	}
	return nil
}

// openKey decrypts a private key of a clone with an admin's key.
func openKey(clone, admin *computer, name string) ([]byte, error) {
	content := []byte(admin.key.String())
	for _, file := range []string{"admins/" + admin.owner + ".age", name} {
		encrypted, err := os.ReadFile(clone.path("prod/keys/" + file))
		if err != nil {
			return nil, err
		}
		content, err = decrypt(armor.NewReader(bytes.NewReader(encrypted)), string(content))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	return content, nil
}

func openBackup(clone, admin *computer, archive string) ([]byte, error) {
	key, err := openKey(clone, admin, "backup.key.age")
	if err != nil {
		return nil, err
	}
	return decrypt(strings.NewReader(archive), string(key))
}

func decrypt(encrypted io.Reader, keys string) ([]byte, error) {
	identities, err := age.ParseIdentities(strings.NewReader(keys))
	if err != nil {
		return nil, err
	}
	plain, err := age.Decrypt(encrypted, identities...)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(plain)
}

// unsealBackup asks the key service, or tries the shares of each rekey that the holders' present keys decrypt.
func (s *story) unsealBackup(fresh *computer, encrypted storage) (storage, error) {
	if s.keyService != nil {
		rootKey, err := openRootKey(encrypted[rootKeyEntry], s.keyService.decrypt)
		if err != nil {
			return nil, err
		}
		return encrypted.decrypt(rootKey), nil
	}
	byRekey := map[string][]string{}
	for _, file := range fresh.glob("prod/keys/shares/*.json") {
		var envelope struct{ Ceremony, Ciphertext string }
		must.NoError(s.t, json.Unmarshal([]byte(fresh.read(file)), &envelope))
		for _, p := range where(s.holders(), (*person).hasKey) {
			share, err := decrypt(armor.NewReader(strings.NewReader(envelope.Ciphertext)), p.key.String())
			if err == nil {
				byRekey[envelope.Ceremony] = withShare(byRekey[envelope.Ceremony], string(share))
			}
		}
	}
	for _, given := range byRekey {
		if rootKey, err := unwrapRootKey(encrypted[rootKeyEntry], given); err == nil {
			return encrypted.decrypt(rootKey), nil
		}
	}
	return nil, errors.New("the holders' keys and a fresh clone do not unseal the last backup")
}

// checkImage requires what starts a new machine. [story.loseEverything] shows that it works.
func (s *story) checkImage(fresh *computer) error {
	var problems []error
	for _, name := range []string{"ca-key.pem.age", "operator-ca.key.age", "seed.key.age"} {
		_, err := openKey(fresh, fresh, name)
		problems = append(problems, err)
	}
	kept := fresh.glob(keptImages)
	if s.bucket != nil {
		kept = where(s.bucket.images(), s.bucket.isIntact)
	}
	if len(kept) == 0 {
		problems = append(problems, errors.New("no image lies beside the backups"))
	}
	return errors.Join(problems...)
}

func (s *story) checkLockedOut(archive string) error {
	var problems []error
	for _, former := range s.lockedOut {
		if _, err := openBackup(former, former, archive); err == nil {
			problems = append(problems, fmt.Errorf("the former key of %s decrypts the last backup", former.owner))
		}
		if s.writeSecrets(former, "none", "by-"+former.owner) == nil {
			problems = append(problems, fmt.Errorf("the former key of %s can log in", former.owner))
		}
	}
	return errors.Join(problems...)
}

// loseEverything follows a status of 0. Only the repository, the backups and the people's keys survive.
func (s *story) loseEverything() {
	s.details.Reset()
	s.happens("All machines and all laptops are destroyed.")
	s.destroyAll()
	s.replaceLaptops()
	must.NoError(s.t, s.getBackups(s.onDuty.computer))
	_, taken, err := lastBackup(s.onDuty.computer)
	must.NoError(s.t, err)

	s.drawInterruption()
	s.administer(up+" --restore "+copies, maxReferrals)
	if strings.Contains(s.details.String(), "packer build") {
		s.t.Error("the restore has needed a bake, and so the packages of the image's time")
	}
	s.secrets = s.secretsBefore(taken)
	s.settle()
	s.requireSecrets()
}

func (s *story) replaceLaptops() {
	for _, p := range s.people {
		p.computer = s.newComputer(p.owner, p.key)
	}
	s.forgetful = false
	s.takeOver(pick(s, s.admins()))
}

func (s *story) requireSecrets() {
	for _, each := range s.secrets {
		if got, err := s.readSecret(s.onDuty.computer, each.name); got != each.value {
			s.t.Errorf("the cluster has %q for %s, want %s: %v", got, each.name, each.value, err)
		}
	}
}
