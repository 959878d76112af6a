package logs

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
)

// Backlog is the part of the journal that the log receiver has not acknowledged.
type Backlog struct {
	Newest  time.Time // time of the newest entry
	Shipped time.Time // time of the newest acknowledged entry; zero: none yet
	// Entries that are not acknowledged, by their sequence numbers: it includes those that journald has deleted since.
	Entries uint64
}

// UploadState is the file in which systemd-journal-upload, run by the unit of the image, keeps the cursor of the last acknowledged entry.
const UploadState = "/var/lib/private/strongroom-ship/state"

// JournalDirectory is the directory of the persistent journal.
const JournalDirectory = "/var/log/journal"

const activeJournal = "system.journal"

// The audit entries have a journal and a shipper of their own. The agent may not read that journal, so
// hostcheck-syslog.service copies its header.
const (
	AuditUploadState   = "/var/lib/private/strongroom-ship-audit/state"
	AuditJournalHeader = "/run/hostcheck-syslog/journal.header"
)

// tail is a position in a journal.
type tail struct {
	sequence string // id of the sequence that number belongs to, in hex
	number   uint64
	at       time.Time
}

// ReadBacklog compares the end of this machine's journal with the last acknowledged entry. It reads one header and one short file.
func ReadBacklog(journal, state string) (Backlog, error) {
	end, err := journalTail(journal)
	if err != nil {
		return Backlog{}, fmt.Errorf("cannot read the end of the journal: %w", err)
	}
	return backlogAt(end, state)
}

// ReadAuditBacklog is [ReadBacklog] for a copy of a journal's header. Without the copy, the server has not started, and
// the backlog is empty.
func ReadAuditBacklog(header, state string) (Backlog, error) {
	end, err := fileTail(header)
	if errors.Is(err, fs.ErrNotExist) {
		return Backlog{}, nil
	}
	if err != nil {
		return Backlog{}, fmt.Errorf("cannot read the end of the audit journal: %w", err)
	}
	return backlogAt(end, state)
}

// With returns the entries of both backlogs, and the times of the one that is further behind.
func (b Backlog) With(other Backlog) Backlog {
	both := b
	if other.Entries > 0 && other.Newest.Sub(other.Shipped) > b.Newest.Sub(b.Shipped) {
		both = other
	}
	both.Entries = b.Entries + other.Entries
	return both
}

// CopyAuditJournalHeader copies the header of the journal in the directory of the audit log.
func CopyAuditJournalHeader(directory, to string) error {
	header, err := fileHeader(filepath.Join(directory, "journal", activeJournal))
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(to, header, 0o644)
}

func backlogAt(end tail, state string) (Backlog, error) {
	b := Backlog{Newest: end.at, Entries: end.number}
	acked, err := uploaded(state)
	if errors.Is(err, fs.ErrNotExist) {
		return b, nil
	}
	if err != nil {
		return Backlog{}, fmt.Errorf("cannot read the last acknowledged journal entry: %w", err)
	}
	b.Shipped = acked.at
	switch {
	case acked.sequence != end.sequence: // of another journal: nothing of this one has been shipped
	case acked.number >= end.number:
		b.Entries = 0
	default:
		b.Entries = end.number - acked.number
	}
	return b, nil
}

// journalTail reads the end of the active journal file from its header.
func journalTail(directory string) (tail, error) {
	files, err := filepath.Glob(filepath.Join(directory, "*", activeJournal))
	if err != nil {
		return tail{}, err
	}
	if len(files) != 1 {
		return tail{}, fmt.Errorf("%s: found the journals of %d machines, want 1", directory, len(files))
	}
	return fileTail(files[0])
}

func fileTail(file string) (tail, error) {
	header, err := fileHeader(file)
	if err != nil {
		return tail{}, err
	}
	t, err := readHeader(header)
	if err != nil {
		return tail{}, fmt.Errorf("%s: %w", file, err)
	}
	return t, nil
}

func fileHeader(file string) ([]byte, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	header := make([]byte, headerSize)
	if _, err := io.ReadFull(f, header); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return header, nil
}

// headerSize is the part of the header that is read. Its fields have existed since the first version of the format:
// https://systemd.io/JOURNAL_FILE_FORMAT/#header
const headerSize = 208

func readHeader(header []byte) (tail, error) {
	if len(header) < headerSize || string(header[:8]) != "LPKSHHRH" {
		return tail{}, errors.New("not a journal file")
	}
	const sequence, number, realtime = 72, 160, 192
	return tail{
		sequence: hex.EncodeToString(header[sequence : sequence+16]),
		number:   binary.LittleEndian.Uint64(header[number:]),
		at:       microseconds(binary.LittleEndian.Uint64(header[realtime:])),
	}, nil
}

// microseconds converts a timestamp of the journal. It returns the zero time for 0, and for a time that cannot be right.
func microseconds(n uint64) time.Time {
	const year10000 = 253402300800000000
	if n == 0 || n >= year10000 {
		return time.Time{}
	}
	return time.UnixMicro(int64(n)).UTC()
}

// uploaded reads the cursor of the last acknowledged entry.
func uploaded(state string) (tail, error) {
	f, err := os.Open(state)
	if err != nil {
		return tail{}, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, 4<<10))
	if err != nil {
		return tail{}, err
	}
	for line := range strings.Lines(string(text)) {
		if cursor, ok := strings.CutPrefix(strings.TrimSpace(line), "LAST_CURSOR="); ok {
			t, err := readCursor(strings.Trim(cursor, `"'`))
			if err != nil {
				return tail{}, fmt.Errorf("%s: %w", state, err)
			}
			return t, nil
		}
	}
	return tail{}, fmt.Errorf("%s: no LAST_CURSOR", state)
}

// readCursor parses the position in a journal cursor: sequence id, sequence number and time.
func readCursor(cursor string) (tail, error) {
	var t tail
	var number, at uint64
	var err error
	for part := range strings.SplitSeq(cursor, ";") {
		name, value, _ := strings.Cut(part, "=")
		switch name {
		case "s":
			t.sequence = value
		case "i":
			number, err = strconv.ParseUint(value, 16, 64)
		case "t":
			at, err = strconv.ParseUint(value, 16, 64)
		}
		if err != nil {
			return tail{}, errors.New("invalid journal cursor")
		}
	}
	if t.sequence == "" || number == 0 || at == 0 {
		return tail{}, errors.New("invalid journal cursor")
	}
	t.number, t.at = number, microseconds(at)
	return t, nil
}
