// Package progress shows what a long command waits for, and for how long it has waited.
package progress

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/alias"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/wait"
)

const (
	// longWait is the longest silence in a log. A terminal gets the whole text of a reason that lasts so long.
	longWait = 30 * time.Second
	// turn is how long the status line shows one of several states.
	turn = 3 * time.Second
)

// State is one thing that a command waits for, such as a machine. One of its fields may be empty.
type State struct {
	// Reason is printed in a log as soon as it is new.
	Reason string
	// Detail changes too often for that. It takes the reason's place in the status line and in a log's reminders.
	Detail string
}

func (s State) brief() string { return cmp.Or(s.Detail, s.Reason) }

var port = regexp.MustCompile(`:\d+`)

// Kind is equal for reasons that differ only in ports, as the errors of two failed connections do.
func Kind(reason string) string { return port.ReplaceAllString(reason, "") }

// Display keeps a status line below the other output of a terminal. Anything else is a log, which gets whole lines.
// A Display is safe for concurrent use. Begin, Show, Wait and Detail do nothing on a nil Display.
type Display struct {
	// Names names the nodes in the states. It may be nil.
	Names *alias.Table

	out io.Writer
	// columns returns 0 for a log.
	columns func() int

	mu        sync.Mutex
	step      step
	pauses    int
	drawn     bool // The status line is on the screen.
	midLine   bool // The other output lacks its line break so far.
	lastWrite time.Time
}

type step struct {
	label, title string
	began        time.Time
	states       []State
	firstSeen    map[string]time.Time // by Kind
	printed      map[string]bool      // by Kind
}

// New returns a display, through which all other output to out must pass.
func New(out io.Writer) *Display {
	d := &Display{out: out, columns: func() int { return columns(out) }, lastWrite: time.Now()}
	d.Begin("", "")
	return d
}

// Start updates the display every second. stop removes the status line.
func (d *Display) Start() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var background sync.WaitGroup
	background.Go(func() {
		for range wait.Every(time.Second).Delayed().Attempts(ctx) {
			d.update()
		}
	})
	return func() {
		cancel()
		background.Wait()
		d.mu.Lock()
		defer d.mu.Unlock()
		d.erase()
	}
}

// Begin starts the clock of a step. The label precedes each line, and the title is shown while there is no state.
func (d *Display) Begin(label, title string) {
	if d == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.erase()
	d.step = step{label: label, title: title, began: time.Now(), firstSeen: map[string]time.Time{}, printed: map[string]bool{}}
}

// Show replaces all that the step waits for.
func (d *Display) Show(states ...State) {
	if d == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.step.states = states
	for _, s := range states {
		if kind := Kind(s.Reason); d.step.firstSeen[kind].IsZero() {
			d.step.firstSeen[kind] = time.Now()
		}
	}
	if d.mayPrint() && d.columns() == 0 {
		d.printNewReasons()
	}
}

// Wait is [Display.Show] for states without details.
func (d *Display) Wait(reasons ...string) {
	var states []State
	for _, reason := range reasons {
		states = append(states, State{Reason: reason})
	}
	d.Show(states...)
}

// Detail is [Display.Show] for one state that a log needs only if it lasts.
func (d *Display) Detail(detail string) { d.Show(State{Detail: detail}) }

// Pause leaves the terminal to a question.
func (d *Display) Pause() (resume func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.erase()
	d.pauses++
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.pauses--
		d.lastWrite = time.Now()
	}
}

// Write passes other output on. The next update draws the status line below it.
func (d *Display) Write(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.erase()
	d.midLine = p[len(p)-1] != '\n'
	d.lastWrite = time.Now()
	return d.out.Write(p)
}

func (d *Display) mayPrint() bool { return d.pauses == 0 && !d.midLine }

func (d *Display) update() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.mayPrint() {
		return
	}
	states := d.step.states
	if len(states) == 0 {
		states = []State{{Detail: d.step.title}}
	}
	if columns := d.columns(); columns > 0 {
		d.updateTerminal(states, columns)
	} else {
		d.updateLog(states)
	}
}

func (d *Display) updateLog(states []State) {
	d.drawn = false // A job that was sent to the background must not erase the shell's prompt.
	d.printNewReasons()
	if time.Since(d.lastWrite) < longWait {
		return
	}
	for _, s := range states {
		d.print(s.brief())
	}
}

func (d *Display) updateTerminal(states []State, columns int) {
	for _, s := range states {
		isPartlyHidden := fit(d.line(s.brief()), columns) != d.line(s.Reason)
		lasts := time.Since(d.step.firstSeen[Kind(s.Reason)]) >= longWait
		if isPartlyHidden && lasts {
			d.printOnce(s.Reason)
		}
	}
	turns := int(time.Since(d.step.began) / turn)
	shown := states[turns%len(states)]
	fmt.Fprint(d.out, eraseLine+fit(d.line(shown.brief()), columns))
	d.drawn = true
}

func (d *Display) printNewReasons() {
	for _, s := range d.step.states {
		d.printOnce(s.Reason)
	}
}

func (d *Display) printOnce(reason string) {
	if kind := Kind(reason); reason != "" && !d.step.printed[kind] {
		d.step.printed[kind] = true
		d.print(reason)
	}
}

func (d *Display) print(text string) {
	d.erase()
	fmt.Fprintln(d.out, d.line(text))
	d.lastWrite = time.Now()
}

func (d *Display) line(text string) string {
	waited := time.Since(d.step.began).Truncate(time.Second)
	return strings.TrimSpace(fmt.Sprintf("%s (%s) %s", d.step.label, waited, page.PrintableLines(d.Names.Replace(text))))
}

func (d *Display) erase() {
	if d.drawn {
		fmt.Fprint(d.out, eraseLine)
		d.drawn = false
	}
}
