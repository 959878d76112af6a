package operator

import (
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/vault/leases"
)

func TestFindingOfLeasesQuotesTheMount(t *testing.T) {
	s := NodeStatus{Time: time.Now()}
	s.Leases = &leases.Status{Count: 9, Capacity: 10, Limit: leases.Memory}
	if got := s.Findings(s.Time); len(got) != 0 {
		t.Errorf("without a warning: %q", got)
	}
	s.Leases.Warning = true
	s.Leases.Mount = "a%d\n/"
	const want = `leases are filling the memory (9 of about 10 that fit), and the mount "a%d\n/" adds the most: `
	if got := s.Findings(s.Time); len(got) != 1 || !strings.HasPrefix(got[0], want) {
		t.Errorf("got %q", got)
	}
}
