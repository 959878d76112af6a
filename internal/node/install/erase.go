package install

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/install/sanitize"
)

// Target is a disk that can also be erased.
type Target interface {
	Disk
	Size() int64
	// Zero overwrites a range of the disk with zeros.
	Zero(at, length int64) error
	// Sanitizers returns the disk's own ways to erase itself, the best first, or why it has none.
	Sanitizers() ([]sanitize.Method, error)
}

// Erasure says what [Erase] has done.
type Erasure struct {
	Bytes int64 `json:"bytes"` // the size of the disk
	// Sanitize names the command with which the disk has erased itself. An NVMe Format may leave spare blocks out.
	Sanitize    string   `json:"sanitize,omitempty"`
	Overwritten bool     `json:"overwritten"`     // every block was overwritten with zeros
	Samples     int      `json:"samples"`         // the places that were marked before, and read as zeros afterwards
	Notes       []string `json:"notes,omitempty"` // why a command was not used, or not checked
}

// Erase destroys the content of a whole disk, which then reads as zeros. Its first write leaves the mark of an
// unfinished installation, and its last write removes the mark, so a disk whose erasure was interrupted neither boots
// nor counts as foreign. While the disk erases itself, [Assignment.Interrupted] stands in for the mark.
func Erase(ctx context.Context, disk Target, log func(string)) (Erasure, error) {
	log("erasing the disk")
	e := &eraser{disk: disk, log: log, Erasure: Erasure{Bytes: disk.Size()}}
	for _, step := range []func(context.Context) error{e.mark, e.sanitize, e.overwrite, e.unmark} {
		if err := ctx.Err(); err != nil {
			return Erasure{}, err
		}
		if err := step(ctx); err != nil {
			return Erasure{}, fmt.Errorf("cannot erase the disk: %w", err)
		}
	}
	return e.Erasure, nil
}

type eraser struct {
	Erasure
	disk   Target
	log    func(string)
	places []int64 // of the samples
	marker []byte  // that is written there
}

const sampleSize = 4096

// mark also writes a marker to places all over the disk, because some disks report success and erase nothing.
func (e *eraser) mark(context.Context) error {
	const mostSamples = 256
	if err := begin(e.disk, e.Bytes); err != nil {
		return err
	}
	e.marker = make([]byte, sampleSize)
	_, _ = rand.Read(e.marker) // It never fails.
	distance := (e.Bytes/firstMiB/mostSamples + 1) * firstMiB
	for at := int64(firstMiB); at+sampleSize <= e.Bytes-firstMiB; at += distance {
		if _, err := e.disk.WriteAt(e.marker, at); err != nil {
			return err
		}
		e.places = append(e.places, at)
	}
	e.Samples = len(e.places)
	return flush(e.disk)
}

// count returns how many samples have this content, and how many cannot be read.
func (e *eraser) count(content []byte) (found, unreadable int, err error) {
	if err := flush(e.disk); err != nil {
		return 0, 0, err
	}
	sample := make([]byte, sampleSize)
	for _, at := range e.places {
		if _, err := e.disk.ReadAt(sample, at); err != nil {
			unreadable++
		} else if bytes.Equal(sample, content) {
			found++
		}
	}
	return found, unreadable, nil
}

func (e *eraser) note(sentence string) {
	e.Notes = append(e.Notes, sentence)
	e.log(sentence)
}

// sanitize tries the disk's own commands until one has removed the markers.
func (e *eraser) sanitize(ctx context.Context) error {
	methods, err := e.disk.Sanitizers()
	if err != nil {
		e.note("the disk cannot erase itself: " + hints.Render(err))
	}
	for _, m := range methods {
		e.log("the disk erases itself by " + m.Name)
		err := e.follow(ctx, m)
		if errors.Is(err, sanitize.ErrRefused) {
			e.note(fmt.Sprintf("%s: %v", m.Name, hints.Render(err)))
			continue
		}
		if err != nil {
			return hints.With(fmt.Errorf("%s: %w", m.Name, err), "the disk may still contain data: replace it, and destroy it")
		}
		if err := begin(e.disk, e.Bytes); err != nil {
			return err
		}
		left, unreadable, err := e.count(e.marker)
		if err != nil {
			return err
		}
		if left > 0 {
			e.note(m.Name + ": the disk has reported success, and has kept its data")
			continue
		}
		if unreadable > 0 { // Some disks refuse to read an erased block until it is written again.
			e.note(fmt.Sprintf("%s: %d of %d samples could not be read, so only the disk says that they are erased",
				m.Name, unreadable, e.Samples))
		}
		e.Sanitize = m.Name
		return nil
	}
	return nil
}

// follow runs a command and shows its progress. For a day it also speaks for a disk that states none, because
// "imagebuild rack" gives up on an installer without news.
func (e *eraser) follow(ctx context.Context, m sanitize.Method) error {
	percents := make(chan int)
	result := make(chan error)
	go func() { result <- m.Run(ctx, func(percent int) { percents <- percent }) }()
	begun := time.Now()
	for {
		select {
		case err := <-result:
			return err
		case percent := <-percents:
			e.log(fmt.Sprintf("%s: %d %%", m.Name, percent))
		case <-time.After(5 * time.Minute):
			if passed := time.Since(begun); passed < 24*time.Hour {
				e.log(fmt.Sprintf("%s: the disk is still busy after %.0f minutes", m.Name, passed.Minutes()))
			}
		}
	}
}

// overwrite writes zeros, unless the disk's own command has left zeros.
func (e *eraser) overwrite(ctx context.Context) error {
	const piece = 1 << 30
	if e.Sanitize != "" && e.checkZeros() == nil {
		return nil
	}
	for at := int64(firstMiB); at < e.Bytes; at += piece {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := e.disk.Zero(at, min(piece, e.Bytes-at)); err != nil {
			return err
		}
		if done := at/piece + 1; done%64 == 0 { // A slow disk takes ten minutes for this much.
			e.log(fmt.Sprintf("%d of %d GiB erased", done, e.Bytes/piece))
		}
	}
	e.Overwritten = true
	return e.checkZeros()
}

func (e *eraser) checkZeros() error {
	zeros, unreadable, err := e.count(make([]byte, sampleSize))
	if err != nil {
		return err
	}
	if unreadable > 0 {
		return fmt.Errorf("faulty disk: %d of %d samples cannot be read", unreadable, e.Samples)
	}
	if zeros < e.Samples {
		return fmt.Errorf("faulty disk: %d of %d samples still contain data", e.Samples-zeros, e.Samples)
	}
	return nil
}

func (e *eraser) unmark(context.Context) error {
	if _, err := e.disk.WriteAt(make([]byte, firstMiB), 0); err != nil {
		return err
	}
	return e.disk.Sync()
}
