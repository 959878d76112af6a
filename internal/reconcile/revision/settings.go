// Package revision compares versions of a cluster's directory, setting by setting.
//
// A copy that has missed a change looks like one that asks to undo it. The cluster therefore keeps a [History] with the
// revision in which each setting last changed, and each copy records the last revision that it has seen.
package revision

import (
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/digest"
)

// Settings are the lines of one version of a directory, such as `firewall.egress[] = "db:5432"`. Their key lists the places
// that share them, such as "prod-1/node.hcl, prod-2/node.hcl". They contain no secret. Nil means unknown.
type Settings map[string][]string

const placeSeparator = ", "

// setting is one line in one place. Each element of a list is a setting of its own.
type setting struct{ place, line string }

func (s setting) id() string { return digest.Bytes([]byte(s.place + "\n" + s.line))[:12] }

func (s setting) isKey() bool { return s.place == keysPlace }

type set map[setting]bool

func (s Settings) expand() set {
	all := set{}
	for places, lines := range s {
		for place := range strings.SplitSeq(places, placeSeparator) {
			for _, line := range lines {
				all[setting{place, line}] = true
			}
		}
	}
	return all
}

func (all set) group() Settings {
	placesOf := map[string][]string{}
	for s := range all {
		placesOf[s.line] = append(placesOf[s.line], s.place)
	}
	grouped := Settings{}
	for _, line := range slices.Sorted(maps.Keys(placesOf)) {
		slices.Sort(placesOf[line])
		places := strings.Join(placesOf[line], placeSeparator)
		grouped[places] = append(grouped[places], line)
	}
	return grouped
}

// Equal reports whether both versions are known, and contain the same lines.
func (s Settings) Equal(other Settings) bool {
	return s != nil && other != nil && maps.EqualFunc(s, other, slices.Equal)
}

// KeysDigest identifies the people and the public keys.
func (s Settings) KeysDigest() string {
	return digest.Bytes([]byte(strings.Join(s[keysPlace], "\n")))
}
