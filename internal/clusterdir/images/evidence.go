package images

import (
	"context"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Evidence says whether there is an image on which a backup could be restored.
type Evidence struct {
	Version string
	// Tasks are empty if the image exists.
	Tasks []clusterdir.Task
}

// IsRecorded reports whether an admin has last seen the image in an object store.
func (l *Listing) IsRecorded(w Wanted) bool {
	record, err := l.run.Dir.Record()
	return err == nil && l.hasStore && w.Matches(record.StoredImage)
}

// IsOutOfReach reports whether the image should be in an object store that could not be listed.
func (l *Listing) IsOutOfReach(w Wanted) bool { return l.Problem != nil && l.IsRecorded(w) }

// Evidence changes nothing. It trusts the record for a person who cannot open the object store.
func (l *Listing) Evidence(ctx context.Context, w Wanted) Evidence {
	if c, isKept := l.Kept(ctx, w); isKept {
		return Evidence{Version: c.Image.Version}
	}
	if !l.run.IsAdmin() && l.IsRecorded(w) {
		return Evidence{Version: w.Version}
	}
	task := clusterdir.Task{Text: l.describeLack(w)}
	if l.run.IsAdmin() || l.hasStore { // Nobody else can put a file on this computer.
		task.Commands = []string{l.run.Dir.Command("up")}
	}
	return Evidence{Version: w.Version, Tasks: []clusterdir.Task{task}}
}

func (l *Listing) describeLack(w Wanted) string {
	needed := "A restore needs the image " + w.Version
	switch {
	case l.IsOutOfReach(w):
		return fmt.Sprintf("%s, whose object store cannot be asked (%s). An admin should fix this computer's access to the store.",
			needed, strings.Join(strings.Fields(hints.Line(l.Problem)), " "))
	case len(l.stores) > 0:
		return needed + ", which the object store lacks. An admin should put it there, preferably from the computer that baked it."
	case l.hasStore && !l.run.IsAdmin():
		return needed + ", which nobody has seen in the object store. An admin should put it there, and commit the directory."
	}
	return fmt.Sprintf("%s, of which %s contains no intact copy. Copy its file *.image.tar.zst from a colleague, "+
		"or have an admin make it here, which may take a bake on Linux.", needed, l.Destination())
}
