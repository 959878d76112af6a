// Package benchtest writes the table that `make bench` prints. Each row has a duration beside that of a peer or a floor from the same run, because only
// their ratio carries over to another machine.
package benchtest

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"
)

// tableVariable names the file to which the benchmarks of all packages append their rows, in Markdown.
const tableVariable = "STRONGROOM_FIGURES"

const header = "| | measured | beside | | ratio | goal |\n|---|---|---|---|---|---|\n"

// Row is one comparison.
type Row struct {
	What     string
	Took     time.Duration
	Peer     string // another program for the same job, or the work that no program can avoid; empty if there is none
	PeerTook time.Duration
	// Bytes and PeerBytes replace the durations in a row that compares sizes.
	Bytes, PeerBytes int64
	Goal             float64       // the highest ratio that meets it; 0: none
	Slack            time.Duration // a row that takes no more than this longer than its peer meets the goal too
	Interval         *Interval     // see [Compare]
}

func (r Row) String() string {
	if r.Peer == "" {
		return fmt.Sprintf("| %s | %s | | | | |", r.What, duration(r.Took))
	}
	own, peer, ratio, goal := duration(r.Took), duration(r.PeerTook), float64(r.Took)/float64(r.PeerTook), ""
	if r.PeerBytes > 0 {
		own, peer, ratio = megabytes(r.Bytes), megabytes(r.PeerBytes), float64(r.Bytes)/float64(r.PeerBytes)
	}
	switch {
	case r.Goal == 0:
	case r.IsUndecided():
		goal = fmt.Sprintf("%g: undecided", r.Goal)
	case ratio > r.Goal && r.Slack > 0 && r.Took-r.PeerTook <= r.Slack:
		goal = fmt.Sprintf("%s more: met", r.Slack)
	case ratio > r.Goal:
		goal = fmt.Sprintf("%g: **missed**", r.Goal)
	default:
		goal = fmt.Sprintf("%g: met", r.Goal)
	}
	figure := fmt.Sprintf("%.2f", ratio)
	if r.Interval != nil {
		figure += fmt.Sprintf(" (%.2f to %.2f)", r.Interval.Low, r.Interval.High)
	}
	return fmt.Sprintf("| %s | %s | %s | %s | %s | %s |", r.What, own, r.Peer, peer, figure, goal)
}

func megabytes(n int64) string { return fmt.Sprintf("%.2f MB", float64(n)/1e6) }

func duration(d time.Duration) string {
	switch {
	case d >= time.Second:
		return fmt.Sprintf("%.1f s", d.Seconds())
	case d >= 10*time.Millisecond:
		return fmt.Sprintf("%.0f ms", d.Seconds()*1000)
	}
	return fmt.Sprintf("%.2f ms", d.Seconds()*1000)
}

// Report logs a row and adds it to the table. A missed goal is no failure, since speed depends on what else the machine does.
func Report(b testing.TB, r Row) {
	b.Helper()
	if (r.Took <= 0 || r.Peer != "" && r.PeerTook <= 0) && (r.Bytes <= 0 || r.PeerBytes <= 0) {
		b.Fatalf("%s: nothing was measured: %s beside %s", r.What, r.Took, r.PeerTook)
	}
	b.Log(r)
	if path := os.Getenv(tableVariable); path != "" {
		if err := appendRow(path, r); err != nil {
			b.Fatal(err)
		}
	}
}

func appendRow(path string, r Row) error {
	text := r.String() + "\n"
	if _, err := os.Stat(path); err != nil {
		text = header + text
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}

// Time returns how long a function takes.
func Time(run func()) time.Duration {
	started := time.Now()
	run()
	return time.Since(started)
}

// Median is preferred to the mean, since a shared machine has outliers in one direction.
func Median[T cmp.Ordered](values []T) T {
	return slices.Sorted(slices.Values(values))[len(values)/2]
}
