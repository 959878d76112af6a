package outbox

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/lineage"
)

const (
	// sealDelay is how long an entry waits for others. It leaves two minutes for the upload and its repetition.
	sealDelay = 3 * time.Minute
	// sealDelayWithoutStore makes fewer pieces where nothing waits for them: a fetch has everything sealed first.
	sealDelayWithoutStore = time.Hour
	// abandonedLine is the time after which an incomplete line will stay so. The server writes an entry with one call.
	abandonedLine = 5 * time.Second
	// maxDamaged is how much of a damaged line is repaired at once. Only NUL bytes make a longer one.
	maxDamaged = 64 << 20
)

// NewWriter returns a writer that lacks only its stream's key and head.
func NewWriter(settings node.AuditTrail) (audittrail.Writer, error) {
	w := audittrail.Writer{Cluster: settings.Cluster, Node: names.ThisNode(settings.NodeID), NodeID: settings.NodeID}
	for i, text := range settings.Recipients {
		recipient, err := node.ParseRecipient(text)
		if err != nil {
			return w, fmt.Errorf("recipient %d of the snapshot block is not an age recipient", i+1)
		}
		w.Recipients = append(w.Recipients, recipient)
	}
	return w, nil
}

// goal maps the inode of an audit file to the size up to which it is to be sealed. It lets the sealing end although the
// server writes on.
type goal map[uint64]int64

// selection returns the size up to which a file is to be sealed.
type selection func(rawFile) int64

func everything(f rawFile) int64 { return f.Size }

// fullPieces leaves the entries of the open file that would not fill a piece.
func fullPieces(f rawFile) int64 {
	if f.isOpen {
		return f.Size - audittrail.FullSize + 1
	}
	return f.Size
}

func (o *Outbox) newGoal(selected selection) (goal, error) {
	g := goal{}
	err := o.withRawFiles(func(files []rawFile) error {
		for _, f := range files {
			if f.sealed < selected(f) {
				g[f.Inode] = selected(f)
			}
		}
		return nil
	})
	return g, err
}

// sealLocked seals without letting requests in between.
func (o *Outbox) sealLocked(ctx context.Context, selected selection) error {
	g, err := o.newGoal(selected)
	for err == nil && len(g) > 0 {
		err = o.advance(ctx, g)
	}
	return err
}

// advance seals the next piece of a goal, and empties the goal if there is none.
func (o *Outbox) advance(ctx context.Context, g goal) error {
	var next rawFile
	var file *os.File
	err := o.withRawFiles(func(files []rawFile) (err error) {
		i := slices.IndexFunc(files, func(f rawFile) bool { return f.sealed < g[f.Inode] })
		if i >= 0 {
			next = files[i]
			file, err = os.Open(next.Name)
		}
		return err
	})
	if err != nil {
		return err
	}
	if file == nil {
		clear(g)
		return nil
	}
	defer file.Close()
	size, err := o.sealFrom(ctx, next, file)
	if err != nil {
		o.isLoaded = false // This discards a piece that was stored, and not committed.
		return fmt.Errorf("cannot seal %s: %w", next.Name, err)
	}
	if size == 0 {
		delete(g, next.Inode)
	}
	return nil
}

// sealFrom seals the next lines of a file, and returns their size. That is 0 if only a line remains that is being written.
//
// Saving the state commits the piece, its head and the file's progress together, so a crash neither skips nor repeats an entry.
func (o *Outbox) sealFrom(ctx context.Context, f rawFile, file *os.File) (int64, error) {
	size, err := o.sealNext(ctx, io.NewSectionReader(file, f.sealed, f.unsealed()), f.Modified)
	if err != nil || size == 0 {
		return 0, err
	}
	// After a power cut, the file could otherwise be shorter than its progress, and be sealed again.
	if err := file.Sync(); err != nil {
		return 0, err
	}
	sum, err := ending(file, f.sealed+size)
	if err != nil {
		return 0, err
	}
	o.state.noteProgress(progress{Inode: f.Inode, Sealed: f.sealed + size, Ending: sum, Modified: f.Modified})
	o.unsealedSince = o.state.Head.Last
	return size, o.save()
}

func (o *Outbox) sealNext(ctx context.Context, log *io.SectionReader, written time.Time) (int64, error) {
	intact, damaged, err := scan(log)
	switch {
	case err != nil:
		return 0, err
	case intact > 0:
		return o.sealLines(ctx, io.NewSectionReader(log, 0, intact), written)
	case damaged > 0:
		return o.sealDamaged(ctx, io.NewSectionReader(log, 0, damaged), written)
	}
	elements, err := leadingXML(log)
	switch {
	case err != nil:
		return 0, err
	case len(elements) > 0:
		return int64(len(elements)), o.sealText(ctx, append(elements, '\n'), written)
	case o.Now().Sub(written).Abs() >= abandonedLine:
		return o.sealDamaged(ctx, log, written)
	}
	return 0, nil
}

// sealLines makes one piece, and returns how many bytes it contains.
func (o *Outbox) sealLines(ctx context.Context, lines *io.SectionReader, written time.Time) (int64, error) {
	w, err := o.writer()
	if err != nil {
		return 0, err
	}
	sealed, err := w.Seal(lines, written)
	if err != nil {
		return 0, err
	}
	if err := o.hold(ctx, w.Cluster, sealed.Piece, sealed.Content); err != nil {
		return 0, err
	}
	o.state.Head = sealed.Piece
	return sealed.Size, nil
}

func (o *Outbox) sealDamaged(ctx context.Context, damaged *io.SectionReader, written time.Time) (int64, error) {
	line := make([]byte, min(damaged.Size(), maxDamaged))
	if _, err := damaged.ReadAt(line, 0); err != nil {
		return 0, err
	}
	o.Log.Warn("the audit log has a torn line, as a power cut or a full partition leaves it", "bytes", len(line))
	return int64(len(line)), o.sealText(ctx, repair(line), written)
}

// sealText seals whole lines that differ from the file's.
func (o *Outbox) sealText(ctx context.Context, lines []byte, written time.Time) error {
	for len(lines) > 0 {
		size, err := o.sealLines(ctx, io.NewSectionReader(bytes.NewReader(lines), 0, int64(len(lines))), written)
		if err != nil {
			return err
		}
		lines = lines[size:]
	}
	return nil
}

func (o *Outbox) writer() (audittrail.Writer, error) {
	w, err := NewWriter(o.state.Settings)
	w.Lineage = lineage.Read(filepath.Join(o.Root, lineage.Directory))
	w.Key = o.state.Key
	w.Head = o.state.Head
	return w, err
}
