package hardening_test

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Containers do not enforce AppArmor, so no lab of containers shows a missing rule.
func TestControlWorkerMayWriteItsMarks(t *testing.T) {
	_, profile, _ := strings.Cut(string(must.Get(os.ReadFile("operations.yaml"))), "profile hostcheck-operator-control ")
	profile, _, _ = strings.Cut(profile, "- apparmor_profile:")
	var writable []string
	for _, rule := range regexp.MustCompile(`(?m)^ +(/\S+)/\{(\S+)\} rw,$`).FindAllStringSubmatch(profile, -1) {
		for name := range strings.SplitSeq(rule[2], ",") {
			writable = append(writable, path.Join(rule[1], name))
		}
	}
	for _, mark := range []string{node.HeldPath, node.ResetPath, node.GenerateRootPath, node.OwnInitPath, node.RecoveryModePath} {
		if !slices.Contains(writable, mark) {
			t.Errorf("the profile does not allow writing %s", mark)
		}
	}
}
