package operator

import (
	"fmt"
	"time"
)

// IsLocked reports whether the TPM has not opened the node's data, and the node could take its recovery key.
func (s NodeStatus) IsLocked() bool { return s.Binding != nil && s.Binding.Locked }

// LockedFinding says why a node is locked, and what helps.
func (s NodeStatus) LockedFinding() string {
	if s.Binding.Obstacle != "" {
		return "the data is locked, because " + s.Binding.Obstacle + ": correct that, and reboot the node"
	}
	return "the data is locked, probably because the firmware, its keys or the TPM have changed: " +
		"an admin opens it with `imagebuild node firmware unlock`"
}

func (s NodeStatus) bindingFindings() (out []string) {
	if s.Binding == nil {
		return nil
	}
	if s.Binding.Problem != "" {
		out = append(out, "the node could not bind its data anew (see imagebuild help firmware): "+s.Binding.Problem)
	}
	a := s.Binding.Announced
	if a == nil {
		return out
	}
	out = append(out, fmt.Sprintf("%q has announced a change of the firmware until %s: `imagebuild node firmware cancel` ends that",
		a.By, a.Until.UTC().Format(time.RFC3339)))
	if a.AnyCode {
		out = append(out, "until the announcement ends, any program that starts on the machine can open the data")
	}
	if s.Binding.Outdated {
		out = append(out, "other code has booted than at the announcement, so the change would lock the data: announce it again")
	}
	return out
}
