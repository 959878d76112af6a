package scaffold

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/operate/holder"
)

// peopleReader turns answers into people.
type peopleReader struct {
	identity *holder.Identity
	// pipes keeps what can be read only once, by its path.
	pipes map[string]func() ([]string, error)
}

func newPeopleReader(identity *holder.Identity) *peopleReader {
	return &peopleReader{identity: identity, pipes: map[string]func() ([]string, error){}}
}

// parse reads NAME=KEY, NAME=FILE or NAME. Its errors quote no key, which might be the private one.
func (r *peopleReader) parse(value string) (name string, key publicKey, err error) {
	name, source, hasKey := strings.Cut(value, "=")
	name = strings.TrimSpace(name)
	if keys.CheckName(name) != nil {
		return "", key, hints.With(errors.New("a person has no valid name"),
			"write NAME=FILE or NAME=KEY, as in alice=alice.pub, with letters, digits, dots and dashes in the name")
	}
	if !hasKey {
		return name, key, nil
	}
	key, err = r.readKey(strings.TrimSpace(source))
	if err != nil {
		return "", key, fmt.Errorf("%s: %w", name, err)
	}
	return name, key, nil
}

func (r *peopleReader) check(value string) error {
	_, _, err := r.parse(value)
	return err
}

func (r *peopleReader) checkWithKey(value string) error {
	if !strings.Contains(value, "=") {
		return hints.With(errors.New("a person needs a name and a public key"), "write NAME=FILE or NAME=KEY, as in alice=alice.pub")
	}
	return r.check(value)
}

// fits compares one more person of a flag with the earlier ones.
func (r *peopleReader) fits(flag string) func(clusterdir.Settings, string) error {
	return func(s clusterdir.Settings, value string) error {
		answers := maps.Clone(s.Answers)
		answers[flag] = append(answers[flag], value)
		p, err := r.read(answers)
		if err != nil || len(p.holders) == 0 { // The user becomes the holder only at the end.
			return err
		}
		if len(p.admins) == 0 { // The user becomes the admin only at the end. Until then, any holder serves for the comparison.
			p.admins = []keys.Person{{Name: p.holders[0].Name, Role: operator.Admin}}
		}
		return p.complete(len(p.holders))
	}
}

// people are those of a new directory.
type people struct {
	holders, admins, readers []keys.Person
	// guesses name the keys that were chosen among several.
	guesses []string
	// ownKey is a new key for a user who had none, or nil.
	ownKey *age.X25519Identity
}

func (p *people) all() []keys.Person { return slices.Concat(p.admins, p.holders, p.readers) }

func (r *peopleReader) read(answers map[string][]string) (*people, error) {
	p := &people{}
	var wrong []error
	read := func(flag string, role operator.Role) (list []keys.Person) {
		for _, value := range answers[flag] {
			name, key, err := r.parse(value)
			if err != nil {
				wrong = append(wrong, clusterdir.AnswerError{Flag: flag, Err: err})
			}
			if key.isGuess && !slices.Contains(p.guesses, key.describeGuess(name)) {
				p.guesses = append(p.guesses, key.describeGuess(name))
			}
			list = append(list, keys.Person{Name: name, Role: role, Key: key.text})
		}
		return list
	}
	p.holders = read(holderFlag, operator.Holder)
	p.admins = read(adminFlag, operator.Admin)
	p.readers = read(readerFlag, operator.Reader)
	return p, errors.Join(wrong...)
}

// readAll also enters the holders into the settings.
func (r *peopleReader) readAll(s *clusterdir.Settings) (*people, error) {
	p, err := r.read(s.Answers)
	if err != nil {
		return nil, err
	}
	if len(p.holders) == 0 {
		if err := p.addUser(r.identity); err != nil {
			return nil, hints.With(err, "name the key holders with --holder NAME=KEY")
		}
	}
	if len(p.admins) == 0 {
		if err := p.makeUserAdmin(r.identity); err != nil {
			return nil, hints.With(clusterdir.AnswerError{Flag: adminFlag, Err: err},
				"name the admins with --admin, or your own private key with --identity")
		}
	}
	threshold := s.Holders.Threshold
	s.Holders = p.roster(threshold)
	if s.Adopted != nil { // The cluster keeps its threshold.
		threshold = len(p.holders)
	}
	return p, p.complete(threshold)
}

func (p *people) roster(threshold int) keyshares.Roster {
	roster := keyshares.Roster{Threshold: threshold}
	for _, h := range p.holders {
		roster.Holders = append(roster.Holders, keyshares.Holder{Name: h.Name, Key: h.Key})
	}
	return roster
}

// complete gives the admins their keys, and compares all people with each other.
func (p *people) complete(threshold int) error {
	roster := p.roster(threshold)
	if err := cmp.Or(roster.Validate(), p.completeAdmins(roster)); err != nil {
		return err
	}
	return keys.CheckPeople(p.all())
}

func (p *people) completeAdmins(holders keyshares.Roster) error {
	for i, admin := range p.admins {
		p.admins[i].Key = cmp.Or(admin.Key, holders.KeyOf(admin.Name))
		if p.admins[i].Key == "" {
			return hints.With(fmt.Errorf("the admin %s is not a holder", admin.Name), "write NAME=FILE or NAME=KEY")
		}
	}
	return nil
}

// makeUserAdmin makes the user the only admin, under their name as a holder if they are one.
func (p *people) makeUserAdmin(identity *holder.Identity) error {
	own, err := p.keysOfUser(identity)
	if err != nil {
		return err
	}
	for _, h := range p.holders {
		if slices.Contains(own, h.Key) {
			p.admins = []keys.Person{{Name: h.Name, Role: operator.Admin, Key: h.Key}}
			return nil
		}
	}
	p.admins = []keys.Person{{Name: nameOfUser(), Role: operator.Admin, Key: own[0]}}
	if err := keys.CheckPeople(p.all()); err != nil {
		return errors.New("you would be the only admin, but " + hints.Line(err))
	}
	return nil
}

func (p *people) keysOfUser(identity *holder.Identity) ([]string, error) {
	switch {
	case p.ownKey != nil:
		return []string{p.ownKey.Recipient().String()}, nil
	case !identity.Exists():
		return nil, errors.New("you would be the only admin, and have no private key in ~/.ssh")
	}
	return identity.PublicKeys()
}

// addUser makes the user the only holder.
func (p *people) addUser(identity *holder.Identity) error {
	key, err := p.keyOfUser(identity)
	if err != nil {
		return err
	}
	name := nameOfUser()
	for _, admin := range p.admins {
		if admin.Key == key {
			name = admin.Name
		}
	}
	p.holders = []keys.Person{{Name: name, Role: operator.Holder, Key: key}}
	return nil
}

func (p *people) keyOfUser(identity *holder.Identity) (public string, err error) {
	if identity.Exists() {
		return identity.PublicKey()
	}
	p.ownKey, err = agekey.Generate()
	if err != nil {
		return "", err
	}
	return p.ownKey.Recipient().String(), nil
}

// nameOfUser returns a name that every platform accepts for a holder.
func nameOfUser() string {
	name := strings.ToLower(cmp.Or(os.Getenv("SUDO_USER"), os.Getenv("USER"), os.Getenv("USERNAME")))
	if !clusterName.MatchString(name) {
		return "owner"
	}
	return name
}

// saveOwnKey writes the file that age-keygen would write.
func (p *people) saveOwnKey() (path string, err error) {
	path, err = holder.OwnKeyFile()
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return "", err
	}
	content := fmt.Appendf(nil, "# public key: %s\n%s\n", p.ownKey.Recipient(), p.ownKey)
	return path, atomicfile.WriteFile(path, content, 0o600, atomicfile.Durable, atomicfile.Exclusive)
}

func namesOf(list []keys.Person) []string {
	var all []string
	for _, person := range list {
		all = append(all, person.Name)
	}
	return all
}
