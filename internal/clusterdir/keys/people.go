// Package keys makes the CAs and keys of a cluster's directory, and keeps them encrypted to its people.
//
// A person is a file NAME.pub in the folder of a role. The grant beside it, NAME.age, contains the directory key for an
// admin, and a certificate for the operator's API for anybody else. A provisioner's grant also contains a certificate for
// the server.
package keys

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/holder"
)

// Person is somebody who may use a directory.
type Person struct {
	Name string        `json:"name"`
	Role operator.Role `json:"role"`
	Key  string        `json:"key"` // the public key
}

// roles begins with the strongest role.
var roles = []operator.Role{operator.Admin, operator.Holder, clusterdir.Provisioner, operator.Fetcher, operator.Reader}

func byRole(a, b Person) int { return slices.Index(roles, a.Role) - slices.Index(roles, b.Role) }

// keepsRights reports whether a user who changes from one role to another may still do all that they could.
func keepsRights(from, to operator.Role) bool {
	return from == to || from == operator.Reader || to == operator.Admin
}

const publicSuffix = ".pub"

func folderOf(role operator.Role) string { return clusterdir.KeysDir + "/" + string(role) + "s" }

func (p Person) publicFile() string { return folderOf(p.Role) + "/" + p.Name + publicSuffix }

func (p Person) grantFile() string { return folderOf(p.Role) + "/" + p.Name + keyfile.Suffix }

func (p Person) isAdminWith(key string) bool { return p.Role == operator.Admin && p.Key == key }

func listPeople(people []Person) string {
	var shown []string
	for _, p := range people {
		shown = append(shown, p.String())
	}
	return strings.Join(shown, ", ")
}

func (p Person) String() string { return fmt.Sprintf("%s (%s)", p.Name, agekey.Short(p.Key)) }

// CheckName accepts a name that can be part of the DNS name in a login certificate.
func CheckName(name string) error {
	if !names.IsHost(name) || len(name) > 48 {
		return hints.With(fmt.Errorf("%.48q cannot be the name of a person", name), "use up to 48 letters, digits, dots and dashes")
	}
	return nil
}

// readPeople returns each person of a directory once.
func readPeople(dir clusterdir.Directory) ([]Person, error) {
	var all []Person
	for _, role := range roles {
		listed, err := readFolder(dir, role)
		if err != nil {
			return nil, err
		}
		all = append(all, listed...)
	}
	people, err := distinct(all)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir.Path(clusterdir.KeysDir), err)
	}
	return people, nil
}

func readFolder(dir clusterdir.Directory, role operator.Role) ([]Person, error) {
	entries, err := os.ReadDir(dir.Path(folderOf(role)))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var all []Person
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), ".") || strings.HasSuffix(entry.Name(), keyfile.Suffix) {
			continue
		}
		path := dir.Path(folderOf(role) + "/" + entry.Name())
		p, err := readPerson(path, role)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		all = append(all, p)
	}
	return all, nil
}

func readPerson(path string, role operator.Role) (Person, error) {
	name, isPublic := strings.CutSuffix(filepath.Base(path), publicSuffix)
	if !isPublic {
		return Person{}, hints.With(errors.New("the file does not belong here"), "call a person's public key NAME.pub, and remove other files")
	}
	if err := CheckName(name); err != nil {
		return Person{}, err
	}
	key, err := holder.ReadPublicKey(path)
	return Person{name, role, agekey.Bare(key)}, err
}

// CheckPeople refuses a list in which a name has two keys, a key has two names, a job has a second role, or nobody is an admin.
func CheckPeople(all []Person) error {
	_, err := distinct(all)
	return err
}

// distinct keeps the strongest role of each person, and puts the admins first.
func distinct(all []Person) ([]Person, error) {
	var people []Person
	for _, p := range slices.SortedStableFunc(slices.Values(all), byRole) {
		// Some file systems ignore the case of names.
		i := slices.IndexFunc(people, func(other Person) bool { return strings.EqualFold(other.Name, p.Name) || other.Key == p.Key })
		switch {
		case i < 0:
			people = append(people, p)
		case people[i].Key != p.Key:
			return nil, hints.With(fmt.Errorf("%s has two public keys, as %s and as %s", p.Name, people[i].Role, p.Role),
				"use the same key in both places, or another name for the second key")
		case people[i].Name != p.Name:
			return nil, hints.With(fmt.Errorf("%s and %s have the same public key", people[i].Name, p.Name), "use one name for each key")
		case p.isJob() && p.Role != people[i].Role:
			return nil, hints.With(fmt.Errorf("%s is in %s and in %s, but the key of a %s must open nothing else",
				p.Name, folderOf(people[i].Role), folderOf(p.Role), p.Role), "delete one of the two files, or make a key for each job")
		}
	}
	if len(people) == 0 || people[0].Role != operator.Admin {
		return nil, hints.With(errors.New("there is no admin"), "keep at least one public key in "+folderOf(operator.Admin))
	}
	return people, nil
}
