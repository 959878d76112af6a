package keys

import (
	"os"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/holder"
)

// Move gives a person's place in the directory to their new public key, which works at once. The next up locks the old key
// out. What that key still opens is among the [Tasks] until [DeclareDestroyed]. Move can be repeated, also after that up.
func Move(dir clusterdir.Directory, old *holder.Identity, newKey string) error {
	g, err := readGrants(dir)
	if err != nil {
		return err
	}
	e := &editor{grantor{grants: g, dir: dir}}
	newKey = agekey.Bare(newKey)
	granted, content, err := Identify(dir, old)
	if err != nil {
		return e.confirmMove(old, newKey, err)
	}
	defer clear(content)
	encrypted, err := keyfile.Encrypt(content, newKey)
	if err != nil {
		return err
	}
	// The record of anybody else keeps the old key, so that up revokes their certificate.
	if granted.Role == operator.Admin && granted.Key != newKey {
		e.withdraw(granted)
		e.markMoved(granted.Name, granted.Key)
		granted.Key = newKey
		e.People = append(e.People, granted)
		if err := e.save(); err != nil {
			return err
		}
	}
	if err := e.replacePublicKey(granted.Name, newKey); err != nil {
		return err
	}
	return e.write(granted.grantFile(), encrypted) // Until now, the old key can repeat the move.
}

// confirmMove handles a person whose new key has its grant already.
func (e *editor) confirmMove(old *holder.Identity, newKey string, notFound error) error {
	people, err := readPeople(e.dir)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(people, func(p Person) bool { return p.Key == newKey })
	if i < 0 {
		return notFound
	}
	oldKey, unknown := old.PublicKey()
	if unknown != nil || !e.isFormer(agekey.Bare(oldKey)) {
		return nil
	}
	if people[i].Role == operator.Admin {
		e.markMoved(people[i].Name, agekey.Bare(oldKey))
	}
	return e.save()
}

func (g *grants) markMoved(name, key string) {
	for i, f := range g.Former {
		if f.Name == name && f.hasKey(key) {
			g.Former[i].Moved = true
		}
	}
}

func (e *editor) replacePublicKey(name, key string) error {
	for _, role := range roles {
		file := Person{Name: name, Role: role}.publicFile()
		if _, missing := os.Stat(e.dir.Path(file)); missing != nil {
			continue
		}
		if err := e.write(file, []byte(key+"\n")); err != nil {
			return err
		}
	}
	return nil
}
