package node

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/settings"
)

// Use is a reference at its place in node.hcl.
type Use struct {
	Key  string // with its blocks, but without their labels: "seal.client_cert"
	From Reference
	// Seal and Option are set for a key of a seal, and Setting for a setting of the server block.
	Seal    *Seal
	Option  string
	Setting *settings.Value
}

// Uses lists the references that are in effect, in the order of the schema.
func (c *Config) Uses() []Use {
	var uses []Use
	visitValues(reflect.ValueOf(*c), "", func(key string, value any) {
		switch v := value.(type) {
		case Seal:
			uses = append(uses, v.uses()...)
		case SnapshotSink:
			for _, option := range slices.Sorted(maps.Keys(v.References)) {
				uses = append(uses, Use{Key: key + "." + option, From: v.References[option]})
			}
		case BootstrapSink:
			uses = append(uses, Use{Key: key + ".token", From: v.Token}, Use{Key: key + ".ca", From: v.CA})
		case settings.Value:
			uses = append(uses, Use{Key: "server." + v.Name, From: referenceIn(v), Setting: &v})
		case Reference:
			// The references of the blocks above come again, with the key of their block.
			listed := slices.ContainsFunc(uses, func(u Use) bool { return u.From == v && strings.HasPrefix(u.Key, key+".") })
			if !listed {
				uses = append(uses, Use{Key: key, From: v})
			}
		}
	})
	return slices.DeleteFunc(uses, func(u Use) bool {
		replacedByLogin := u.Key == "snapshot.token" && c.Auth != nil
		return u.From == "" || replacedByLogin
	})
}

func (s Seal) uses() []Use {
	var uses []Use
	for _, file := range s.Files {
		i := slices.IndexFunc(sealTypes, func(t sealType) bool { return t.name == s.Type })
		for _, f := range sealTypes[i].files {
			if cmp.Or(f.option, f.key) == file.Option {
				uses = append(uses, Use{Key: "seal." + f.key, From: file.Reference, Seal: &s, Option: file.Option})
			}
		}
	}
	return uses
}
