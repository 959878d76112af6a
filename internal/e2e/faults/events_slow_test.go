//go:build slow

package faults

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// event is a fault or an action that begins at a machine, with the group's lock. It lasts for, or waits for at most, d.
type event func(s *storm, m *machine, d time.Duration)

// deaths take a machine's vote away at once.
var deaths = []event{
	memberFault("killed", true, func(m *machine) { m.signal(syscall.SIGKILL) }, (*machine).boot),
	memberFault("frozen", true, func(m *machine) { m.signal(syscall.SIGSTOP) }, func(m *machine) { m.signal(syscall.SIGCONT) }),
	memberFault("cut off from the other members", true, func(m *machine) { m.drop("counter") }, func(m *machine) { m.drop("") }),
}

// memberFaults spoil one machine.
var memberFaults = slices.Concat(deaths, []event{
	// It goes on sending heartbeats, and can even be the active node.
	memberFault("deaf at its cluster port", false, func(m *machine) { m.drop("tcp dport 8201") }, func(m *machine) { m.drop("") }),
	memberFault("slow", false, stutter, func(m *machine) { m.signal(syscall.SIGCONT) }),
})

// otherFaults spoil what the cluster depends on.
var otherFaults = []event{sinkFault("slow"), sinkFault("frozen"), sinkFault("broken"), clockFault(10), clockFault(-10), outageFault}

// departures take a voter away.
var departures = []event{retire, drift, rollOut}

// actions are all that Strongroom does.
var actions = slices.Concat(departures, []event{terminate, drift, rollOut, stepDown, stepDown, backUp, backUp})

func memberFault(name string, down bool, begin, heal func(*machine)) event {
	return func(s *storm, m *machine, d time.Duration) {
		if m.fault != "" || m.stopped {
			return
		}
		s.note("%s is %s", m.id, name)
		s.count("faults")
		m.fault = name
		if begin(m); down {
			m.down = time.Now()
		}
		s.after(d, func() {
			if m.fault, m.down = "", (time.Time{}); !m.destroyed {
				s.note("%s is no longer %s", m.id, name)
				heal(m)
			}
		})
	}
}

// stutter lets a machine run for a tenth of the time, until its fault ends.
func stutter(m *machine) {
	go func() {
		for slow := true; slow; {
			m.w.locked(func() {
				if slow = m.fault == "slow"; slow {
					m.signal(syscall.SIGSTOP)
				}
			})
			time.Sleep(450 * time.Millisecond)
			m.w.locked(func() {
				if m.fault != "frozen" {
					m.signal(syscall.SIGCONT)
				}
			})
			time.Sleep(50 * time.Millisecond)
		}
	}()
}

func sinkFault(mood string) event {
	return func(s *storm, m *machine, d time.Duration) {
		s.note("the sink is %s", mood)
		s.count("faults")
		must.Do(os.WriteFile(sinkMood, []byte(mood), 0o600))
		s.after(d, func() { must.Do(os.WriteFile(sinkMood, nil, 0o600)) })
		backUp(s, m, d)
	}
}

// clockFault shifts the clock of the backups. A Go program, such as the server, cannot be given another date than its kernel's.
func clockFault(years int) event {
	return func(s *storm, m *machine, d time.Duration) {
		s.note("the clock is wrong by %d years", years)
		s.count("faults")
		s.skew = time.Duration(years) * 365 * 24 * time.Hour
		s.after(d, func() { s.skew = 0 })
		backUp(s, m, d)
	}
}

func outageFault(s *storm, _ *machine, d time.Duration) {
	s.note("the group cannot start machines")
	s.count("faults")
	s.outage = true
	s.after(2*d, func() { s.outage = false })
}

// depart runs a role that takes the machine's vote away.
func (s *storm) depart(m *machine, role, argument string, ended func()) {
	if m.leaving > 0 || m.stopped || !m.runs() {
		return
	}
	s.note("%s: %s", m.id, role)
	m.leaving, m.asked = 1, time.Now()
	m.play(role, argument, func(output string) {
		s.note("%s: %s has ended: %q", m.id, role, output)
		if !strings.Contains(output, releasedLine) && !strings.Contains(output, stoppedLine) {
			s.count("refusals")
		}
		ended()
	})
}

// runs reports whether a new process can be started on the machine.
func (m *machine) runs() bool { return m.fault != "killed" && m.fault != "frozen" }

// retire is `hostcheck leave --retire`. If that fails, the removal may still have happened, so the cloud ends the machine later in any case.
func retire(s *storm, m *machine, d time.Duration) {
	s.depart(m, "retire", (d / 2).String(), func() { s.after(stormLength, func() { s.announce(m) }) })
}

// terminate lets the cloud announce the end of the machine to its agent.
func terminate(s *storm, m *machine, _ time.Duration) {
	if m.leaving == 0 {
		m.leaving, m.asked = 1, time.Now()
		s.announce(m)
	}
}

func (s *storm) announce(m *machine) {
	if !m.destroyed {
		s.note("%s: the cloud announces its termination", m.id)
		must.Do(os.WriteFile(filepath.Join(m.directory(), noticeFile), nil, 0o600))
	}
}

// drift stops the server if the cluster can lose it. Somebody reboots the machine later.
func drift(s *storm, m *machine, d time.Duration) {
	s.depart(m, "drift", strconv.Itoa(m.server.Pid), func() {
		m.leaving = 0
		s.after(2*d, func() {
			if m.stopped && !m.destroyed && m.fault != "killed" {
				s.note("%s is rebooted", m.id)
				m.signal(syscall.SIGKILL)
				down := m.down
				m.boot()
				if m.fault != "frozen" {
					m.down = down
				}
			}
		})
	})
}

func stepDown(s *storm, _ *machine, _ time.Duration) {
	if m := s.lastActive; m != nil && !m.destroyed && m.runs() {
		m.play("leave", "", func(output string) {
			if s.note("%s: leave has ended: %q", m.id, output); strings.Contains(output, "stepped down") {
				s.count("step-downs")
			}
		})
	}
}

func backUp(s *storm, _ *machine, _ time.Duration) {
	m := s.lastActive
	if m == nil || m.destroyed || !m.runs() || s.backingUp[m] {
		return
	}
	acknowledged := len(s.acknowledged)
	s.backingUp[m] = true
	m.play("snapshot", s.skew.String(), func(output string) {
		delete(s.backingUp, m)
		s.note("%s: snapshot has ended: %q", m.id, output)
		for line := range strings.Lines(output) {
			if name, stored := strings.CutPrefix(strings.TrimSpace(line), storedLine); stored {
				s.count("backups")
				s.backups = append(s.backups, backup{fmt.Sprint(bucket, "/", name), acknowledged})
			}
		}
	})
}
