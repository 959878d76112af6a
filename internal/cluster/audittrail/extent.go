package audittrail

import (
	"bufio"
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"io"
	"time"
)

// FullSize is the size of the lines at which a piece ends. The line that reaches it is the last one, however long it is.
const FullSize = 16 << 20

// extent describes the lines of one piece.
type extent struct {
	size        int64
	lines       int
	first, last time.Time // zero if no line has a time
}

// measure finds the whole lines at the beginning of a log that belong into one piece.
func measure(log *io.SectionReader) (extent, error) {
	var e extent
	var clock entryClock
	lines := bufio.NewReaderSize(io.NewSectionReader(log, 0, log.Size()), 256<<10)
	for e.size < FullSize {
		line, size, err := nextLine(lines)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return extent{}, err
		}
		var at time.Time
		if line == nil {
			at = clock.ofLong(io.NewSectionReader(log, e.size, size))
		} else {
			at = clock.of(line)
		}
		if !e.takes(at) {
			break
		}
		e.add(size, at)
	}
	return e, nil
}

// nextLine returns only the size of a line that exceeds the buffer. The error is [io.EOF] if the line is incomplete.
func nextLine(lines *bufio.Reader) (line []byte, size int64, err error) {
	line, err = lines.ReadSlice('\n')
	size = int64(len(line))
	for errors.Is(err, bufio.ErrBufferFull) {
		var more []byte
		more, err = lines.ReadSlice('\n')
		size += int64(len(more))
		line = nil
	}
	return line, size, err
}

// takes reports whether a line of that time may follow. A line without a time stays with its neighbours.
func (e extent) takes(at time.Time) bool {
	return at.IsZero() || e.first.IsZero() || dayOf(at).Equal(dayOf(e.first))
}

func (e *extent) add(size int64, at time.Time) {
	e.size += size
	e.lines++
	if at.IsZero() {
		return
	}
	if e.first.IsZero() || at.Before(e.first) {
		e.first = at
	}
	if at.After(e.last) {
		e.last = at
	}
}

const day = 24 * time.Hour

func dayOf(at time.Time) time.Time { return at.Truncate(day) }

// entryClock reads the times of entries. It parses them, because a client can put a member "time" into its token's
// metadata, and could so move its entries to another day.
type entryClock struct {
	decoder jsontext.Decoder
}

// of returns the zero time for a line that is no entry.
func (c *entryClock) of(line []byte) time.Time {
	skip := func() error {
		_, err := c.decoder.ReadValue()
		return err
	}
	return c.read(bytes.NewBuffer(line), skip)
}

// ofLong is slower, but does not keep the entry in memory.
func (c *entryClock) ofLong(line io.Reader) time.Time { return c.read(line, c.decoder.SkipValue) }

func (c *entryClock) read(line io.Reader, skipValue func() error) time.Time {
	c.decoder.Reset(line, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	start, err := c.decoder.ReadToken()
	if err != nil || start.Kind() != '{' {
		return time.Time{}
	}
	for {
		name, err := c.decoder.ReadToken()
		if err != nil || name.Kind() != '"' {
			return time.Time{}
		}
		if name.String() == "time" {
			return c.readTime()
		}
		if skipValue() != nil {
			return time.Time{}
		}
	}
}

func (c *entryClock) readTime() time.Time {
	value, err := c.decoder.ReadToken()
	if err != nil {
		return time.Time{}
	}
	at, err := time.Parse(time.RFC3339Nano, value.String())
	at = inSeconds(at)
	fitsName := at.Year() >= 1970 && at.Year() <= 9999
	if err != nil || !fitsName {
		return time.Time{}
	}
	return at
}

func inSeconds(at time.Time) time.Time { return at.UTC().Truncate(time.Second) }
