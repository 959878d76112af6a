package quorum

import (
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/vault"
)

func TestCanGiveUp(t *testing.T) {
	for name, c := range map[string]struct {
		voters, joining string // upper case: healthy
		keep            int
		holdings        Holdings
		want            string // part of the error; empty: a can be given up
	}{
		"one of three is replaced":       {voters: "ABC", keep: 2},
		"the last successor is missing":  {voters: "AB", keep: 2, want: "only 1 would"},
		"the last successor has no vote": {voters: "AB", joining: "C", keep: 2, want: "only 1 would"},
		"a successor in five is missing": {voters: "ABCD", keep: 4, want: "only 3 would"},
		"another of five is dead":        {voters: "ABCDe", keep: 4, want: "only 3 would"},
		"five with a dead one shrink":    {voters: "ABCDe", keep: 3},
		"another of three is dead":       {voters: "ABc", keep: 1, want: "no quorum"},
		"one copy is wanted":             {voters: "AB", keep: 1},
		"the wanted size is unknown":     {voters: "AB", want: "failure tolerance is 0"},
		"the last copy":                  {voters: "A", want: "only voter"},
		"one of two dead members":        {voters: "aBCDe", keep: 4},
		"a recovery has left it out":     {voters: "B", keep: 2},
		"a successor that has failed":    {voters: "B", joining: "a", keep: 2},
		"a sealed member keeps a share":  {voters: "aBC", keep: 2, holdings: Holdings{ShareOwners: []string{"bob"}}, want: "shares of bob"},
		"a former member keeps a backup": {voters: "BC", keep: 2, holdings: Holdings{Backup: time.Now()}, want: "only copy"},
	} {
		s := State{Tolerance: 2}
		for i, letter := range c.voters + c.joining {
			server := vault.RaftServer{ID: strings.ToLower(string(letter)), Voter: i < len(c.voters)}
			s.Members = append(s.Members, Member{server, vault.AutopilotServer{Healthy: letter < 'a'}})
		}
		err := s.SafeToDestroy("a", c.keep, c.holdings)
		if (err == nil) != (c.want == "") || !strings.Contains(hints.Render(err), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}
