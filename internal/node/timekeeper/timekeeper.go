// Package timekeeper corrects a node's clock while chrony reaches no time server.
//
// The agent runs a [Keeper], which saves the time and compares it with other clocks. Only [Unit] may set the clock. It
// runs a [Setter] at boot, and for each correction.
package timekeeper

import (
	"errors"
	"os"
	"path/filepath"
	"time"
)

const (
	// Unit sets the clock. It does not run in containers, which share the clock of their host.
	Unit = "hostcheck-time.service"
	// Endpoint is where the agent serves its [Reading] to the other members.
	Endpoint = "/clock"

	// savedPath is an empty file, whose modification time is the last time that the node has seen. That needs no free space.
	savedPath = "/var/lib/hostcheck/clock"
	// estimatedPath exists while the clock is [State.Estimated].
	estimatedPath = "/run/hostcheck/clock-estimated"
	// requestPath contains the [Sample] that Unit applies next.
	requestPath = "/run/hostcheck/clock-request.json"

	// Tolerance is the difference up to which two clocks agree. It is less than a join allows.
	Tolerance      = 10 * time.Second
	sampleLifetime = time.Minute
)

// State says how far a clock can be trusted.
type State struct {
	// Synchronised means that the clock follows a time server.
	Synchronised bool `json:"synchronised"`
	// Estimated means that the hardware clock has failed, and that the node has continued from its saved time.
	Estimated bool `json:"estimated,omitempty"`
}

// Reading is a clock at one moment.
type Reading struct {
	State
	Time time.Time `json:"time"`
}

// Sample is what this node's clock and another clock have shown at the same moment.
type Sample struct {
	Own   time.Time `json:"own"`
	Other time.Time `json:"other"`
}

// Offset returns by how much the other clock is ahead.
func (s Sample) Offset() time.Duration { return s.Other.Sub(s.Own) }

// isFresh is also false if the node's clock has jumped since, so that no correction is applied twice.
func (s Sample) isFresh(now time.Time) bool {
	age := now.Round(0).Sub(s.Own) // Round drops the monotonic clock, which does not jump.
	return age >= 0 && age < sampleLifetime
}

// Clock is the system clock of a node.
type Clock struct {
	Root           string // "/" on a node
	Now            func() time.Time
	IsSynchronised func() (bool, error)
}

func (c Clock) path(name string) string { return filepath.Join(c.Root, name) }

func (c Clock) has(name string) bool {
	_, err := os.Stat(c.path(name))
	return err == nil
}

// ErrUnmanaged is the error on a node where [Unit] has never run.
var ErrUnmanaged = errors.New("this node cannot set its clock, because it is a container or lacks " + Unit)

// Read returns the time, and how far it can be trusted.
func (c Clock) Read() (Reading, error) {
	if !c.has(savedPath) {
		return Reading{}, ErrUnmanaged
	}
	synchronised, err := c.IsSynchronised()
	if err != nil {
		return Reading{}, err
	}
	state := State{Synchronised: synchronised, Estimated: !synchronised && c.has(estimatedPath)}
	return Reading{state, c.Now().UTC()}, nil
}

func (c Clock) save() error {
	if err := os.WriteFile(c.path(savedPath), nil, 0o644); err != nil {
		return err
	}
	return os.Chtimes(c.path(savedPath), time.Time{}, c.Now())
}
