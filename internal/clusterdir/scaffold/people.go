package scaffold

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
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

// parsePerson reads NAME=KEY, NAME=FILE or NAME. Its errors quote no key, which might be the private one.
func parsePerson(value string, role operator.Role) (keys.Person, error) {
	name, source, hasKey := strings.Cut(value, "=")
	if keys.CheckName(name) != nil {
		return keys.Person{}, hints.With(errors.New("a person has no valid name"),
			"write NAME=FILE or NAME=KEY, as in alice=alice.pub, with letters, digits, dots and dashes in the name")
	}
	if !hasKey {
		return keys.Person{Name: name, Role: role}, nil
	}
	key, err := holder.ReadPublicKey(strings.TrimSpace(source))
	if err != nil {
		return keys.Person{}, fmt.Errorf("%s: %w", name, err)
	}
	return keys.Person{Name: name, Role: role, Key: agekey.Bare(key)}, nil
}

func checkPerson(value string) error {
	_, source, _ := strings.Cut(value, "=")
	if info, err := os.Stat(source); err == nil && info.Mode()&fs.ModeNamedPipe != 0 {
		return nil // It can be read only once, which readPeople does.
	}
	_, err := parsePerson(value, "")
	return err
}

func checkPersonWithKey(value string) error {
	if !strings.Contains(value, "=") {
		return hints.With(errors.New("a person needs a name and a public key"), "write NAME=FILE or NAME=KEY, as in alice=alice.pub")
	}
	return checkPerson(value)
}

// people are those of a new directory.
type people struct {
	holders, admins, readers []keys.Person
	// ownKey is a new key for a user who had none, or nil.
	ownKey *age.X25519Identity
}

func (p *people) all() []keys.Person { return slices.Concat(p.admins, p.holders, p.readers) }

// readPeople also enters the holders into the settings.
func readPeople(s *clusterdir.Settings, identity *holder.Identity) (*people, error) {
	var wrong []error
	read := func(flag string, role operator.Role) (list []keys.Person) {
		for _, value := range s.Answers[flag] {
			person, err := parsePerson(value, role)
			if err != nil {
				wrong = append(wrong, fmt.Errorf("--%s: %w", flag, err))
			}
			list = append(list, person)
		}
		return list
	}
	p := &people{
		holders: read(holderFlag, operator.Holder),
		admins:  read(adminFlag, operator.Admin),
		readers: read(readerFlag, operator.Reader),
	}
	if len(wrong) > 0 {
		return nil, errors.Join(wrong...)
	}
	if len(p.holders) == 0 {
		if err := p.addUser(identity); err != nil {
			return nil, hints.With(err, "name the key holders with --holder NAME=KEY")
		}
	}
	for _, h := range p.holders {
		s.Holders.Holders = append(s.Holders.Holders, keyshares.Holder{Name: h.Name, Key: h.Key})
	}
	checked := s.Holders
	if s.Adopted != nil { // The cluster keeps its threshold.
		checked.Threshold = len(checked.Holders)
	}
	if err := cmp.Or(checked.Validate(), p.completeAdmins(s.Holders)); err != nil {
		return nil, err
	}
	return p, nil
}

func (p *people) completeAdmins(holders keyshares.Roster) error {
	if len(p.admins) == 0 {
		for _, name := range holders.Names() {
			p.admins = append(p.admins, keys.Person{Name: name, Role: operator.Admin})
		}
	}
	for i, admin := range p.admins {
		p.admins[i].Key = cmp.Or(admin.Key, holders.KeyOf(admin.Name))
		if p.admins[i].Key == "" {
			return hints.With(fmt.Errorf("--%s: %s is not a holder", adminFlag, admin.Name), "write NAME=FILE or NAME=KEY")
		}
	}
	return nil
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
	p.ownKey, err = age.GenerateX25519Identity()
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
