package publish

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// undoTimeout is the timeout of a rollback. It does not use the caller's context, because that is usually cancelled.
const undoTimeout = 5 * time.Minute

// Undo records created resources, to remove them after an error.
type Undo struct{ made []step }

type step struct {
	what   string // "snapshot snap-1"
	remove string // command to remove it manually
	back   func(context.Context) error
}

// Made records a new resource. back removes it, and remove is a command to do so manually.
func (u *Undo) Made(what, remove string, back func(context.Context) error) {
	u.made = append(u.made, step{what, remove, back})
}

// Removed forgets a temporary resource that no longer exists.
func (u *Undo) Removed(what string) {
	u.made = slices.DeleteFunc(u.made, func(s step) bool { return s.what == what })
}

// Keep marks all recorded resources as in use: Back will not remove them.
func (u *Undo) Keep() {
	for i := range u.made {
		u.made[i].back = nil
	}
}

// Back removes the recorded resources, the newest first, and returns cause with a list of what was removed and what is left. It continues after an error.
func (u *Undo) Back(ctx context.Context, cause error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoTimeout)
	defer cancel()
	var lines []string
	for _, s := range slices.Backward(u.made) {
		if s.back == nil {
			lines = append(lines, fmt.Sprintf("%s was kept: run the build again to complete it, or remove it: %s", s.what, s.remove))
		} else if err := s.back(ctx); err != nil {
			lines = append(lines, fmt.Sprintf("cannot remove %s (%v): remove it manually: %s", s.what, hints.Render(err), s.remove))
		} else {
			lines = append(lines, s.what+" was removed")
		}
	}
	u.made = nil
	if lines == nil {
		return fmt.Errorf("%w\nno resources were created", cause)
	}
	return fmt.Errorf("%w\n%s", cause, strings.Join(lines, "\n"))
}
