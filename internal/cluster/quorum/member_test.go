package quorum

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/quorum/quorumtest"
)

func TestRemoveStepsDownAndRecordsFirst(t *testing.T) {
	for want, recordErr := range map[string]error{
		"sys/step-down, record, sys/storage/raft/remove-peer a": nil,
		"sys/step-down, record":                                 errors.New("the disk is full"),
	} {
		synctest.Test(t, func(t *testing.T) {
			c := quorumtest.New(three...)
			var steps []string
			c.After = func(request string) error {
				if request != LockPath {
					steps = append(steps, request)
				}
				return nil
			}
			d := departure(c, "a")
			d.StepDown = func(ctx context.Context) error { return HandOver(ctx, c, "a", d.Pace) }
			err := d.Remove(t.Context(), func(context.Context) error {
				steps = append(steps, "record")
				return recordErr
			})
			if !errors.Is(err, recordErr) || strings.Join(steps, ", ") != want {
				t.Errorf("%v after %q, want %s", err, steps, want)
			}
		})
	}
}

func TestHandOverRequiresASuccessor(t *testing.T) {
	for successor, succeeds := range map[string]bool{"b": true, "a": false, "": false} {
		synctest.Test(t, func(t *testing.T) {
			c := quorumtest.New(three...)
			requests := 0
			c.After = func(string) error {
				requests++
				c.Active = successor
				return nil
			}
			err := HandOver(t.Context(), c, "a", time.Second)
			if (err == nil) != succeeds || requests != 1 {
				t.Errorf("the active node is %q: %v after %d requests", successor, err, requests)
			}
		})
	}
}
