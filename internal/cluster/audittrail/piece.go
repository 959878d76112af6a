package audittrail

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/node/lineage"
)

// Piece is what the name of a piece says. Its times are those of the entries, in UTC and in whole seconds. The newest
// piece of a stream is called its head.
type Piece struct {
	First, Last time.Time  // of one day
	Node        string     // the node's name, for people
	Lineage     lineage.ID // of the node when it sealed the piece
	Stream      string     // the fingerprint of the key that signs the stream
	Number      uint64     // from 1
	After       time.Time  // the previous piece's Last; zero for the first piece
	Ends        string     // in a final piece, the fingerprint of the id of the node that has retired
	Sum         string     // the beginning of the file's SHA-256
}

const (
	suffix    = ".jsonl.zst.age"
	stampForm = "20060102T150405Z"
	clockForm = "150405Z"
	monthForm = "2006-01"
	// noPrevious stands for Piece.After in the name of a stream's first piece.
	noPrevious = "start"
)

// ErrDamaged means that a file is not the piece that its name promises.
var ErrDamaged = errors.New("the piece is damaged")

var nameForm = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(\d{8}T\d{6}Z)-(\d{6}Z)\.([A-Za-z0-9._-]{1,64})\.([0-9a-f]{16})\.(\d{6,15})\.after-(\d{8}T\d{6}Z|start)` +
		`(?:\.of-(` + lineage.Pattern + `))?(?:\.ends-([0-9a-f]{16}))?\.([0-9a-f]{16})\.jsonl\.zst\.age$`)
})

// Name returns the name of the piece's file. Names sort by time.
func (p Piece) Name() string { return p.stem() + "." + p.Sum + suffix }

// stem is the part of the name that is known before the encryption, and that the header repeats.
func (p Piece) stem() string {
	after := noPrevious
	if !p.After.IsZero() {
		after = p.After.Format(stampForm)
	}
	stem := fmt.Sprintf("%s-%s.%s.%s.%06d.after-%s", p.First.Format(stampForm), p.Last.Format(clockForm), p.Node, p.Stream, p.Number, after)
	if p.Lineage != lineage.Unnamed {
		stem += ".of-" + string(p.Lineage)
	}
	if p.IsFinal() {
		stem += ".ends-" + p.Ends
	}
	return stem
}

// ParseName parses the name of a piece. A name that it accepts is safe as the name of a file, and on a terminal.
func ParseName(name string) (Piece, error) {
	parts := nameForm().FindStringSubmatch(name)
	if parts == nil {
		return Piece{}, notAName(name)
	}
	// A value that cannot be parsed gives another name, which is refused below.
	p := Piece{Node: parts[3], Stream: parts[4], Lineage: lineage.ID(parts[7]), Ends: parts[8], Sum: parts[9]}
	p.First, _ = time.Parse(stampForm, parts[1])
	p.Last, _ = time.Parse(stampForm, parts[1][:len(stampForm)-len(clockForm)]+parts[2])
	p.Number, _ = strconv.ParseUint(parts[5], 10, 64)
	p.After, _ = time.Parse(stampForm, parts[6])
	if p.Name() != name || p.Number == 0 || p.Last.Before(p.First) {
		return Piece{}, notAName(name)
	}
	return p, nil
}

func notAName(name string) error {
	return fmt.Errorf("%.200q is not the name of a piece of the audit log", name)
}

// IsZero reports whether p stands for no piece.
func (p Piece) IsZero() bool { return p.Number == 0 }

// IsFinal reports whether the piece says that its node has retired, and has uploaded all its entries. It contains none.
func (p Piece) IsFinal() bool { return p.Ends != "" }

// IsFinalOf reports whether p is the final piece of the node with an id.
func (p Piece) IsFinalOf(nodeID string) bool { return p.Ends == fingerprint([]byte(nodeID)) }

// IsOfSameStream reports whether one key has signed both pieces.
func (p Piece) IsOfSameStream(other Piece) bool { return p.Stream == other.Stream }

// MarshalText returns the name, which is empty for no piece.
func (p Piece) MarshalText() ([]byte, error) {
	if p.IsZero() {
		return nil, nil
	}
	return []byte(p.Name()), nil
}

// UnmarshalText parses what MarshalText returns.
func (p *Piece) UnmarshalText(name []byte) error {
	if len(name) == 0 {
		*p = Piece{}
		return nil
	}
	parsed, err := ParseName(string(name))
	if err != nil {
		return err
	}
	*p = parsed
	return nil
}

// Month returns the name of the folder that contains the piece.
func (p Piece) Month() string { return p.First.Format(monthForm) }

// Compare orders pieces by their first entries, and those of one second by stream and number.
func Compare(a, b Piece) int {
	return cmp.Or(a.First.Compare(b.First), strings.Compare(a.Stream, b.Stream), cmp.Compare(a.Number, b.Number), strings.Compare(a.Sum, b.Sum))
}

// Overlaps reports whether the piece can contain entries of a period. A zero time leaves that end open.
func (p Piece) Overlaps(since, until time.Time) bool { return overlaps(p.First, p.Last, since, until) }

// overlaps takes first and last in whole seconds, which were rounded down.
func overlaps(first, last, since, until time.Time) bool {
	endsBefore := last.Before(since.Truncate(time.Second))
	beginsLater := !until.IsZero() && first.After(until)
	return !endsBefore && !beginsLater
}

// Check returns [ErrDamaged] unless a file has the checksum of the piece's name. It needs no key.
func (p Piece) Check(content []byte) error {
	if fingerprint(content) != p.Sum {
		return fmt.Errorf("%w: it does not match the checksum in its name", ErrDamaged)
	}
	return nil
}

func fingerprint(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:8])
}
