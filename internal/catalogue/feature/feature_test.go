package feature

import (
	"errors"
	"testing"
)

func TestOnlyALevelBelowTheOldestIsRefused(t *testing.T) {
	// Release 0.6.0 states 6, 0.5.0 states 5, and the releases before it state nothing.
	for level, refused := range map[Level]bool{0: true, 5: true, 6: false, Current: false, Current + 1: false} {
		if err := level.Check("the image"); errors.Is(err, ErrTooOld) != refused {
			t.Errorf("level %d: got %v", level, err)
		}
	}
}
