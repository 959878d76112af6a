package awscheck

import (
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

func TestOnlyTheCreatorOfTheStoreMustBeAllowedToCreateIt(t *testing.T) {
	for _, creates := range []bool{false, true} {
		c := checker{s: &account.Session{CreatesStore: creates}}
		actions := c.storeActions()
		for action, want := range map[string]bool{"s3:CreateBucket": creates, "s3:PutBucketVersioning": creates, "s3:PutObject": true} {
			if slices.Contains(actions, action) != want {
				t.Errorf("creates the store: %t; got %v", creates, actions)
			}
		}
	}
}
