package progress

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// scene is a started display on a simulated clock.
type scene struct {
	*Display
	t       *testing.T
	written strings.Builder
	stop    func()
}

func withDisplay(t *testing.T, columns int, test func(*scene)) {
	synctest.Test(t, func(t *testing.T) {
		s := &scene{t: t}
		s.Display = New(&s.written)
		s.columns = func() int { return columns }
		s.Begin("[1/2]", "Start.")
		s.stop = s.Start()
		defer s.stop()
		test(s)
	})
}

// after compares the rows that a person sees after some seconds.
func (s *scene) after(seconds time.Duration, want ...string) {
	s.t.Helper()
	time.Sleep(seconds * time.Second)
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	rows := strings.Split(s.written.String(), "\n")
	for i, row := range rows {
		if erased := strings.LastIndex(row, eraseLine); erased >= 0 && s.columns() > 0 {
			rows[i] = row[erased+len(eraseLine):]
		}
	}
	if strings.Join(rows, "\n") != strings.Join(want, "\n") {
		s.t.Fatalf("got  %q\nwant %q", rows, want)
	}
}

func TestTerminalShowsEachStateInTurnInOneLine(t *testing.T) {
	withDisplay(t, 80, func(s *scene) {
		s.after(1, "[1/2] (1s) Start.")
		s.Wait("a: boots", "b: sealed")
		s.after(1, "[1/2] (2s) a: boots")
		s.after(61, "[1/2] (1m3s) b: sealed")
		s.Begin("[2/2]", "Finish.")
		s.after(1, "[2/2] (1s) Finish.")
		s.stop()
		s.after(5, "")
	})
}

func TestOtherOutputAndQuestionsStayWhole(t *testing.T) {
	withDisplay(t, 80, func(s *scene) {
		s.after(1, "[1/2] (1s) Start.")
		fmt.Fprint(s, "half")
		s.after(2, "half")
		fmt.Fprintln(s, " a line")
		s.after(1, "half a line", "[1/2] (4s) Start.")
		resume := s.Pause()
		s.after(40, "half a line", "")
		resume()
		s.after(1, "half a line", "[1/2] (45s) Start.")
	})
}

func TestTerminalGetsAllOfALastingReasonOnce(t *testing.T) {
	withDisplay(t, 30, func(s *scene) {
		s.Wait("a: the boot has failed")
		s.after(29, "[1/2] (29s) a: the boot ...")
		s.after(20, "[1/2] (30s) a: the boot has failed", "[1/2] (49s) a: the boot ...")
	})
}

func TestStatusLineCannotLeaveItsRow(t *testing.T) {
	for detail, want := range map[string]string{"a\nb": "a", "\x1b[2J\r": `\x1b[2J\r`, "金庫金庫金庫金庫金庫": "金庫金庫金庫..."} {
		withDisplay(t, 30, func(s *scene) {
			s.Show(State{Detail: detail})
			s.after(1, "[1/2] (1s) "+want)
		})
	}
}

func TestLogGetsChangesAndReminders(t *testing.T) {
	withDisplay(t, 0, func(s *scene) {
		s.Show(State{Reason: "reset by host:1", Detail: "firmware"})
		s.Show(State{Reason: "reset by host:2", Detail: "kernel"})
		s.after(29, "[1/2] (0s) reset by host:1", "")
		s.after(6, "[1/2] (0s) reset by host:1", "[1/2] (30s) kernel", "")
		s.Wait("sealed")
		s.Pause()
		s.after(60, "[1/2] (0s) reset by host:1", "[1/2] (30s) kernel", "[1/2] (35s) sealed", "")
	})
}
