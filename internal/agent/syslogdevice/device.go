package syslogdevice

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/logs"
)

const (
	// A batch should have about usualBatch bytes, because waking up costs more than the entries do. Once about 100 KiB are
	// waiting, the server blocks for up to 20 ms, so the pause between two batches has a limit.
	usualBatch   = 40 << 10
	longestPause = 50 * time.Millisecond
	// largestBatch leaves time for the rest of the work while the socket is never empty.
	largestBatch = 1 << 20
	// compareInterval is how often the file is read while entries wait, and idleInterval while none does.
	compareInterval = 250 * time.Millisecond
	idleInterval    = 2 * time.Second
	// Missed entries are kept together, once they have this age or this size, or when no more arrive.
	keepInterval = 10 * time.Second
	keepSize     = 4 << 20
	// retryInterval follows a failure to keep them.
	retryInterval = 5 * time.Second
)

// Device is the receiving end of the server's syslog device.
type Device struct {
	Socket int    // descriptor of a bound datagram socket
	File   string // of the file device
	// Keep stores whole lines durably, and returns how many bytes it has stored.
	Keep func(lines []byte) (int, error)
	// Copy is called with every entry, as one datagram, unless it is nil. It must not block.
	Copy func(datagram []byte)
	Log  *slog.Logger

	socket     socket
	file       *logs.Tail
	joiner     joiner
	matcher    matcher
	isDrained  bool      // the socket was empty at the end of the last batch
	received   time.Time // the last entry
	compared   time.Time
	missed     []byte    // lines that are not kept yet
	keepAt     time.Time // when they are due
	isRefusing bool
	isFailing  bool // the file lacked the last entries
}

// Run receives entries until the context ends, and then keeps those that the file lacks.
func (d *Device) Run(ctx context.Context) error {
	err := d.begin()
	defer d.file.Close()
	if err != nil {
		return err
	}
	pause := longestPause
	for ctx.Err() == nil {
		if d.socket.await(d.interval()) {
			time.Sleep(pause)
		}
		size, err := d.receive(time.Now())
		if err != nil {
			return err
		}
		if err := d.work(time.Now()); err != nil {
			return err
		}
		pause = min(longestPause, max(pause, time.Millisecond)*usualBatch/time.Duration(size+1))
	}
	return d.finish()
}

func (d *Device) begin() error {
	d.socket = socket{fd: d.Socket}
	d.file = logs.NewTail(d.File)
	d.joiner.emit = d.take
	d.compare(time.Now(), 0)
	return d.resume()
}

// resume accepts entries, which an earlier run may have refused.
func (d *Device) resume() error {
	d.isDrained = false
	for !d.isDrained {
		if _, err := d.receive(time.Now()); err != nil {
			return err
		}
	}
	if err := d.socket.accept(); err != nil {
		return fmt.Errorf("cannot accept audit entries: %w", err)
	}
	d.isRefusing = false
	return nil
}

// receive takes a batch from the socket, and returns its size.
func (d *Device) receive(now time.Time) (size int, err error) {
	for size < largestBatch {
		datagram, err := d.socket.receive()
		if err != nil {
			return size, err
		}
		d.isDrained = datagram == nil
		if d.isDrained {
			break
		}
		size += len(datagram)
		d.received = now
		d.joiner.receive(datagram, now)
	}
	return size, nil
}

// take handles a whole entry.
func (d *Device) take(header, entry []byte, at time.Time) {
	d.matcher.receive(entry, at)
	if d.Copy != nil {
		d.Copy(slices.Concat(header, entry, []byte("\n")))
	}
}

func (d *Device) interval() time.Duration {
	if d.joiner.isWaiting() || len(d.matcher.waiting) > 0 || len(d.missed) > 0 {
		return compareInterval
	}
	return idleInterval
}

// work does what is due.
func (d *Device) work(now time.Time) error {
	if now.Sub(d.compared) < compareInterval {
		return nil
	}
	d.compare(now, grace)
	if len(d.missed) == 0 {
		return nil
	}
	isComplete := len(d.missed) >= keepSize || now.Sub(d.received) >= grace
	isDue := !now.Before(d.keepAt) || isComplete && !d.isRefusing
	if !isDue {
		return nil
	}
	err := d.keep()
	if err != nil {
		d.keepAt = now.Add(retryInterval)
		return d.refuse(err)
	}
	if d.isRefusing {
		d.Log.Info("the second audit device accepts entries again")
		return d.resume()
	}
	return nil
}

// compare reads the file's new lines. Entries that it still lacks after some patience are missed.
func (d *Device) compare(now time.Time, patience time.Duration) {
	d.compared = now
	lines := 0
	readErr := d.file.Lines(func(line []byte) {
		lines++
		// A full partition leaves a part of a line, and the next entry that fits continues it.
		isTorn := lines == 1 && bytes.HasPrefix(line, []byte("{")) && !json.Valid(line)
		if !isTorn {
			d.joiner.see(line, now)
			d.matcher.see(line, now)
		}
	})
	if unfinished := d.joiner.settle(now.Add(-patience)); unfinished > 0 {
		d.Log.Warn("the server has not finished some audit entries, so the second device drops their fragments", "entries", unfinished)
	}
	before := len(d.missed)
	d.matcher.settle(now.Add(-patience), func(entry []byte) {
		if !isProbe(entry) {
			d.missed = append(append(d.missed, entry...), '\n')
		}
	})
	if d.isDrained {
		d.joiner.forget(now.Add(-2 * grace))
		d.matcher.forget(d.joiner.waitsSince(now).Add(-2 * grace))
	}
	if before == 0 {
		d.keepAt = now.Add(keepInterval)
	}
	lacksEntries := len(d.missed) > before
	if lacksEntries && !d.isFailing {
		d.isFailing = true
		d.Log.Error("the audit file lacks entries, so the second device keeps them", "file", d.File, "read error", readErr)
	}
	if !lacksEntries && lines > 0 && d.isFailing {
		d.isFailing = false
		d.Log.Info("the audit file receives entries again", "file", d.File)
	}
}

func (d *Device) keep() error {
	n, err := d.Keep(d.missed)
	d.missed = bytes.Clone(d.missed[n:])
	return err
}

func (d *Device) refuse(cause error) error {
	if d.isRefusing {
		return nil
	}
	if err := d.socket.refuse(); err != nil {
		return fmt.Errorf("cannot refuse audit entries: %w; cannot keep them either: %w", err, cause)
	}
	d.isRefusing = true
	d.Log.Error("the second audit device refuses entries, because it cannot keep them", "error", cause)
	return nil
}

// finish leaves no entry in memory.
func (d *Device) finish() error {
	if _, err := d.receive(time.Now()); err != nil {
		return err
	}
	d.compare(time.Now(), 0)
	if len(d.missed) == 0 {
		return nil
	}
	if err := d.keep(); err != nil {
		return fmt.Errorf("%d audit entries are lost: %w", bytes.Count(d.missed, []byte("\n")), err)
	}
	return nil
}
