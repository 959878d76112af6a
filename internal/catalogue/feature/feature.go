// Package feature describes what the nodes of an image can do. A bake states its level in the image's manifest, and a
// node states it in its status.
package feature

import (
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Level includes all features of the lower levels. Images and nodes that state none have zero.
type Level int

// Manifests contain these numbers, so they never change.
const (
	// Oldest is the level of the oldest nodes and images that this release manages.
	Oldest Level = 6
	// SafeForTeams is what 0.7.0 has added to node.hcl and to the nodes.
	SafeForTeams Level = 7
	// Current is the level of the images that this program bakes.
	Current = SafeForTeams
)

// oldestRelease is the release whose level is [Oldest].
const oldestRelease = "0.6.0"

// ErrTooOld is the refusal of everything below [Oldest].
var ErrTooOld = errors.New("a release before " + oldestRelease + ", which this release does not manage")

// Has reports whether the level includes a feature.
func (l Level) Has(feature Level) bool { return l >= feature }

// Check refuses a level below [Oldest]. The subject is what has stated the level, such as "the image".
func (l Level) Check(subject string) error {
	if l.Has(Oldest) {
		return nil
	}
	return hints.With(fmt.Errorf("%s is from %w", subject, ErrTooOld),
		"upgrade through release "+oldestRelease+": bake an image or harden the host with that release, and upgrade the nodes with its imagebuild")
}
