//go:build slow

package life

import (
	"fmt"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/benchtest"
)

// BenchmarkNothingToDo compares up and status with a command that only asks each node once.
func BenchmarkNothingToDo(b *testing.B) {
	tellInContainers(b, []chapter{
		{"the directory", (*story).describe},
		{"further machines", func(s *story) {
			for len(s.machines) < mostMachines {
				s.addMachine()
			}
		}},
		{"the first start", (*story).start},
		{"the measurement", (*story).timeIdleCommands},
	})
}

func (s *story) timeIdleCommands() {
	s.writer.pause()
	defer s.writer.resume()
	shell := s.alice.logsIn()
	s.alice.does(up, "There is nothing to do.")
	s.alice.sharesWith()
	for _, line := range []string{up, "imagebuild status prod"} {
		var own, floor []time.Duration
		for range 11 {
			own = append(own, s.alice.times(line))
			floor = append(floor, shell.times("imagebuild node status --all"))
		}
		benchtest.Report(s.t, benchtest.Row{What: fmt.Sprintf("`%s` with nothing to do, %d nodes", withoutFlags(line), len(s.machines)),
			Took: benchtest.Median(own), Peer: "one round of requests", PeerTook: benchtest.Median(floor), Goal: 2})
	}
}

// times returns how long a command takes.
func (p *person) times(line string) time.Duration {
	return benchtest.Time(func() {
		if out, err := p.shell("exec " + line).CombinedOutput(); err != nil {
			p.fail(fmt.Errorf("%s: %w: %s", line, err, out))
		}
	})
}
