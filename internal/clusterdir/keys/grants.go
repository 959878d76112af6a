package keys

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/holder"
)

const (
	grantsFile    = clusterdir.GrantsFile
	maxGrantsSize = 1 << 20
)

// grantsFormat also states the version of the directory's layout, because no command opens a directory without this file.
var grantsFormat = stored.Format[grants]{Schema: "strongroom.grants/v1", Identity: []string{"key", "serial"}}

// grants records what was given to whom, so that a plan needs no private key.
type grants struct {
	// Directory tells this directory and its copies from others whose cluster has the same name.
	Directory string  `json:"directory"`
	People    []Grant `json:"people"`
	// Jobs is used only in the file, where it lists the fetchers and provisioners apart.
	Jobs []Grant `json:"jobs,omitempty"`
	// HadProvisioners means that the server may have a provisioner's role, even if none is listed now.
	HadProvisioners bool `json:"had_provisioners,omitempty"`
	// Prometheus is zero until up has issued its certificate.
	Prometheus prometheusGrant `json:"prometheus,omitzero"`
	// Withdrawn are the certificates that the nodes should refuse. Of one that a node has revoked first, only the serial
	// number may be known.
	Withdrawn []certificate `json:"withdrawn,omitempty"`
	// KeyExposed means that a key which is no longer an admin's has had the present directory key.
	KeyExposed bool `json:"key_exposed,omitempty"`
	// Replacing means that a new generation of keys has been begun.
	Replacing bool `json:"replacing,omitempty"`
	// Generation is that of the directory key from which the present keys are derived.
	Generation string        `json:"generation,omitempty"`
	Former     []formerAdmin `json:"former_admins,omitempty"`
	// Destroyed are the fingerprints of the keys that people have moved from, and have then declared destroyed.
	Destroyed []string `json:"destroyed_keys,omitempty"`
	// RetiredCAs are the fingerprints of earlier root CAs, and RetiredImages the root hashes of images with earlier keys.
	RetiredCAs    []string `json:"retired_cas,omitempty"`
	RetiredImages []string `json:"retired_images,omitempty"`
	Renewals      Renewals `json:"renewals,omitzero"`
	// Splits are those of the directory key, the newest last.
	Splits []split `json:"splits,omitempty"`

	content []byte // that was read
}

// Grant describes the encrypted file of one person.
type Grant struct {
	Person
	// Context names the person's context, and with it the folder of their shares. It outlasts a change of name, key or role.
	Context      string        `json:"context"`
	DirectoryKey string        `json:"directory_key,omitempty"` // the public half of what an admin has got
	Certificates []certificate `json:"certificates,omitempty"`  // the newest last
	// CA is the fingerprint of the key that has issued a job's newest certificate.
	CA string `json:"ca,omitempty"`
	// Login is a provisioner's certificate for the server, in PEM.
	Login string `json:"login,omitempty"`
	// Recalled means that this is a former holder, whose share a restore has made necessary again.
	Recalled bool `json:"recalled,omitempty"`
}

type certificate struct {
	Owner   string    `json:"owner"`
	Serial  string    `json:"serial"`
	Expires time.Time `json:"expires"`
}

func (c certificate) hasExpired() bool { return time.Now().After(c.Expires) }

func readGrants(dir clusterdir.Directory) (*grants, error) {
	content, err := text.ReadFileUpTo(dir.Path(grantsFile), maxGrantsSize)
	if err != nil {
		return nil, hints.With(fmt.Errorf("%s is not the directory of a cluster: %w", dir, err),
			"name a directory that imagebuild init has written")
	}
	g, err := parseGrants(content)
	if err != nil {
		return nil, stored.IfDamaged(fmt.Errorf("read %s: %w", dir.Path(grantsFile), err), "restore the file from version control")
	}
	return g, nil
}

func parseGrants(content []byte) (*grants, error) {
	g, err := grantsFormat.Decode(content)
	if err != nil {
		return nil, err
	}
	g.content = content
	g.People = append(g.People, g.Jobs...)
	g.Jobs = nil
	if !names.IsName(g.Directory) {
		return nil, errors.New("the name of the directory is invalid")
	}
	for i, p := range g.People {
		if CheckName(p.Name) != nil || !slices.Contains(roles, p.Role) || !names.IsName(p.Context) {
			return nil, fmt.Errorf("person %d has an invalid name, role or context", i+1)
		}
	}
	for i, s := range g.Splits {
		if !s.isValid() {
			return nil, fmt.Errorf("split %d has invalid holders or parts", i+1)
		}
	}
	return &g, nil
}

func (g *grants) encode() ([]byte, error) {
	slices.SortFunc(g.People, func(a, b Grant) int { return strings.Compare(a.Name, b.Name) })
	file := *g
	file.People = slices.DeleteFunc(slices.Clone(g.People), Grant.isJob)
	file.Jobs = slices.DeleteFunc(slices.Clone(g.People), func(granted Grant) bool { return !granted.isJob() })
	return grantsFormat.Encode(file, g.content)
}

// of returns the grant with a name, which is zero if there is none.
func (g *grants) of(name string) Grant {
	for _, granted := range g.People {
		if strings.EqualFold(granted.Name, name) {
			return granted
		}
	}
	return Grant{}
}

func (g *grants) contextFor(p Person) string {
	for _, granted := range g.People {
		if granted.Key == p.Key {
			return granted.Context
		}
	}
	return cmp.Or(g.of(p.Name).Context, g.Directory+"-"+p.Name)
}

// withdraw removes a grant, and notes what its owner keeps.
func (g *grants) withdraw(old Grant) {
	g.remove(old.Name)
	g.revoke(old.Certificates...)
	isRenamed := slices.ContainsFunc(g.People, func(other Grant) bool { return other.isAdminWith(old.Key) })
	if old.Role == operator.Admin && !isRenamed {
		g.KeyExposed = true
		g.addFormer(formerAdmin{Name: old.Name, Key: fingerprint([]byte(old.Key)), Generation: keyfile.GenerationOf(old.DirectoryKey)})
	}
}

func (g *grants) remove(name string) {
	g.People = slices.DeleteFunc(g.People, func(granted Grant) bool { return granted.Name == name })
}

// Identify returns the grant that a private key opens, and its content.
func Identify(dir clusterdir.Directory, identity *holder.Identity) (Grant, []byte, error) {
	g, err := readGrants(dir)
	if err != nil {
		return Grant{}, nil, err
	}
	private, err := identity.Keys()
	if err != nil {
		return Grant{}, nil, err
	}
	slices.SortStableFunc(g.People, func(a, b Grant) int { return byRole(a.Person, b.Person) })
	var paths, people []string
	for _, granted := range g.People {
		paths = append(paths, dir.Path(granted.grantFile()))
		people = append(people, granted.Name)
	}
	i, content, err := keyfile.DecryptFirst(paths, private)
	if errors.Is(err, keyfile.ErrOtherKey) {
		return Grant{}, nil, hints.With(
			fmt.Errorf("the key in %s belongs to none of the people of %s: %s", identity, dir, strings.Join(people, ", ")),
			"name your private key with --identity; if you have changed your key, run "+dir.Command("shares move", "--from", "OLD-KEY-FILE")+
				"; if you are new, an admin must add your public key and run "+dir.Command("up")+
				"; if you are a former holder whose share a restore needs, pull the directory, or see imagebuild help former-holder"+
				"; if the only admin's key is lost, see imagebuild help lost-admin")
	}
	if err != nil {
		return Grant{}, nil, fmt.Errorf("open %s with %s: %w", dir, identity, err)
	}
	return g.People[i], content, nil
}
