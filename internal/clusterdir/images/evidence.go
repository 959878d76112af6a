package images

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
)

// Evidence says whether there is an image on which a backup could be restored.
type Evidence struct {
	Version string
	// Tasks are empty if the image exists.
	Tasks []clusterdir.Task
	// IsInUnmountedFolder means that the image belongs in a shared folder, which this computer must mount first.
	IsInUnmountedFolder bool
}

// IsRecorded reports whether an admin has last seen the image in an object store.
func (l *Listing) IsRecorded(w Wanted) bool {
	record, err := l.run.Dir.Record()
	return err == nil && l.hasStore && w.Matches(record.StoredImage)
}

// IsOutOfReach reports whether the image should be in an object store or a shared folder that could not be listed.
func (l *Listing) IsOutOfReach(w Wanted) bool {
	return l.dependsOnUnmounted() || (l.Problem != nil && l.IsRecorded(w))
}

func (l *Listing) dependsOnUnmounted() bool { return l.unmounted != nil && !l.hasStore }

// Evidence changes nothing but the note of a reading. It trusts the record for a person who cannot open the object store.
func (l *Listing) Evidence(ctx context.Context, w Wanted) Evidence {
	if len(l.stores) > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, stores.ReadTime, errUnread)
		defer cancel()
	}
	if c, isKept := l.Kept(ctx, w); isKept {
		return Evidence{Version: c.Image.Version}
	}
	if !l.run.IsAdmin() && l.IsRecorded(w) {
		return Evidence{Version: w.Version}
	}
	if l.dependsOnUnmounted() {
		task := clusterdir.Task{Text: "A restore needs the image " + w.Version + ", but " + hints.Line(l.unmounted) + "."}
		return Evidence{Version: w.Version, Tasks: []clusterdir.Task{task}, IsInUnmountedFolder: true}
	}
	task := clusterdir.Task{Text: l.describeLack(w, context.Cause(ctx))}
	if l.run.IsAdmin() || l.hasStore { // Nobody else can put a file on this computer.
		task.Commands = []string{l.run.Dir.Command("up")}
	}
	return Evidence{Version: w.Version, Tasks: []clusterdir.Task{task}}
}

var errUnread = errors.New("nobody has read all of it recently, and that takes too long for this command")

// describeLack takes the reason for which the reading was ended, if it was.
func (l *Listing) describeLack(w Wanted, ended error) string {
	unusable := cmp.Or(ended, l.unusable)
	for _, c := range l.Copies {
		if c.InStore() && w.Matches(c.Image) {
			unusable = cmp.Or(unusable, c.reading().Err())
		}
	}
	needed := "A restore needs the image " + w.Version
	switch {
	case l.IsOutOfReach(w):
		return fmt.Sprintf("%s, whose object store cannot be asked (%s). An admin should fix this computer's access to the store.",
			needed, strings.Join(strings.Fields(hints.Line(l.Problem)), " "))
	case len(l.stores) > 0 && unusable != nil:
		return fmt.Sprintf("%s, whose copy in the object store does not count: %s. An admin should check it, and replace it if necessary, "+
			"preferably from the computer that baked it.", needed, strings.Join(strings.Fields(hints.Line(unusable)), " "))
	case len(l.stores) > 0:
		return needed + ", which the object store lacks. An admin should put it there, preferably from the computer that baked it."
	case l.hasStore && !l.run.IsAdmin():
		return needed + ", which nobody has seen in the object store. An admin should put it there, and commit the directory."
	}
	return fmt.Sprintf("%s, of which %s contains no intact copy. Copy its file *.image.tar.zst from a colleague, "+
		"or have an admin make it here, which may take a bake on Linux.", needed, l.Destination())
}
