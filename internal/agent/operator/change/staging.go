package change

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
)

// A staging holds the lock of the operations for as long as its upload takes, so an admin can cancel it. The two
// workers are separate processes, and leave each other notes in the lock's file. A note is a line with one of these
// words and the name of a client. [Node.lock] empties the file for each new holder.
const (
	stagingNote   = "staging"
	cancelledNote = "cancelled"
)

const (
	maxNotes   = 64 << 10
	cancelPace = 200 * time.Millisecond
)

var errCancelled = errors.New("the staging was cancelled")

func (n *Node) addNote(word string, by operator.Client) error {
	f, err := os.OpenFile(n.path(lockPath), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(f, "%s %.64q\n", word, by.Name)
	return errors.Join(err, f.Close())
}

// note returns the quoted name of the client that has left a note.
func (n *Node) note(word string) (by string, found bool) {
	f, err := os.Open(n.path(lockPath))
	if err != nil {
		return "", false
	}
	defer f.Close()
	notes, _ := io.ReadAll(io.LimitReader(f, maxNotes)) // A note that cannot be read is missing.
	for line := range strings.Lines(string(notes)) {
		if by, found := strings.CutPrefix(line, word+" "); found {
			return strings.TrimSpace(by), true
		}
	}
	return "", false
}

// busy is the refusal of an operation while another one holds the lock.
func (n *Node) busy() error {
	if by, staging := n.note(stagingNote); staging {
		return operator.Errorf(operator.Busy, "wait until it has ended, or end it as an admin with imagebuild node cancel-upgrade",
			"the client %s is staging an image on this node", by)
	}
	return operator.Errorf(operator.Busy, "wait until it has ended; the journal names its client",
		"another operation is changing this node")
}

// cancellable runs a staging, which holds the lock. The context and the upload end when an admin cancels it, and the
// error then is errCancelled.
func (o *operation) cancellable(ctx context.Context, run func(context.Context) error) error {
	if err := o.addNote(stagingNote, o.call.Client); err != nil {
		return refused(err)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		for range wait.Every(cancelPace).Delayed().Attempts(ctx) {
			if _, cancelled := o.note(cancelledNote); cancelled {
				cancel()
				o.call.EndUpload()
			}
		}
	}()
	err := run(ctx)
	if by, cancelled := o.note(cancelledNote); cancelled {
		return fmt.Errorf("%w by %s", errCancelled, by)
	}
	return err
}

// stagingRuns reports whether a staging holds the lock. Its note alone may be left over from one that has ended.
func (n *Node) stagingRuns() bool {
	if _, noted := n.note(stagingNote); !noted {
		return false
	}
	lock, err := n.lock()
	if err != nil {
		return true
	}
	filelock.Release(lock)
	return false
}

// cancel ends the running staging, and returns when that has released the lock. It ends no other operation.
func (o *operation) cancel(ctx context.Context) (messages.Outcome, error) {
	if err := o.adminOnly("cancel a staging"); err != nil {
		return messages.Outcome{}, err
	}
	summary := "no staging is running"
	// Only the body ends this loop, so that a staging that still runs is never reported as ended.
	end := time.Now().Add(o.Limits.Back)
	for range wait.Every(cancelPace).Attempts(context.WithoutCancel(ctx)) {
		if !o.stagingRuns() {
			break
		}
		if time.Now().After(end) || ctx.Err() != nil {
			return messages.Outcome{}, hints.With(fmt.Errorf("the staging has not ended after %s", o.Limits.Back),
				"the disk may not respond: read the kernel's messages with imagebuild node logs")
		}
		if _, asked := o.note(cancelledNote); !asked {
			o.call.Progress("cancelling the staging")
			if err := o.addNote(cancelledNote, o.call.Client); err != nil {
				return messages.Outcome{}, fmt.Errorf("cannot cancel the staging: %w", err)
			}
		}
		summary = "the staging has ended"
	}
	if slots, err := worker.SlotsAt(o.Root); err == nil && slots != nil && slots.Staged != nil {
		summary += fmt.Sprintf(", and %s is completely staged", slots.Staged)
	}
	return messages.Outcome{NodeID: o.call.Node.NodeID, Condition: o.look(ctx).Condition, Summary: summary}, nil
}
