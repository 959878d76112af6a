// Package threshold has the rules for the number of key holders who must act together. They are the same for init, for
// node.hcl and for a rekey.
package threshold

import (
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Majority returns the default threshold for a number of holders.
func Majority(holders int) int { return holders/2 + 1 }

// Check refuses a threshold with which no shares can be made.
func Check(threshold, holders int) error {
	switch {
	case threshold < 1 || threshold > holders:
		return hints.With(fmt.Errorf("the threshold %d is not a number from 1 to %d, the number of holders", threshold, holders),
			"choose another threshold, or add holders")
	case threshold == 1 && holders > 1:
		return hints.With(errors.New("the threshold 1 is allowed for a single holder only"), "use 2 or more")
	}
	return nil
}

// CheckLoss returns an error if the threshold cannot be reached without one of the holders. That refuses a default. For a
// threshold that a person has stated, it is a warning.
func CheckLoss(threshold, holders int) error {
	if holders > threshold {
		return nil
	}
	return fmt.Errorf("%d of %d key holders would be required, so one lost key could lose all data", threshold, holders)
}
