package auditfetch

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Remote is a [Source] behind the operator's API of a node. It requires the role fetcher.
type Remote struct {
	Node *nodeclient.Node
	Sink string // the name of one of the node's object stores; empty: its outbox
}

// maxListed is the number of pieces in a month of seven nodes that each seal one every few seconds.
const maxListed = 5_000_000

// Seal has a node seal all entries that its server has written. With upload, the node also tries to upload them.
func Seal(ctx context.Context, n *nodeclient.Node, upload bool) (operator.AuditStatus, error) {
	return nodeclient.Call[operator.AuditStatus](ctx, n, operator.SealAudit, messages.SealAuditParameters{Upload: upload}, nodeclient.Options{})
}

// Name implements [Source].
func (r Remote) Name() string {
	if r.Sink == "" {
		return r.Node.Address
	}
	return page.Printable(r.Sink)
}

// Months implements [Source].
func (r Remote) Months(ctx context.Context, since time.Time) ([]string, error) {
	wanted := messages.AuditMonthsParameters{Sink: r.Sink, Since: since}
	result, err := nodeclient.Call[messages.AuditMonths](ctx, r.Node, operator.AuditMonths, wanted, nodeclient.Options{})
	return result.Months, err
}

// List implements [Source].
func (r Remote) List(ctx context.Context, month string) ([]audittrail.Listed, error) {
	var all []audittrail.Listed
	isMisplaced := func(l audittrail.Listed) bool { return l.Piece.IsZero() || l.Piece.Month() != month }
	collect := func(item json.RawMessage) error {
		var batch []audittrail.Listed
		if err := json.Unmarshal(item, &batch); err != nil {
			return err
		}
		if len(all)+len(batch) > maxListed || slices.ContainsFunc(batch, isMisplaced) {
			return fmt.Errorf("the answer is not a list of the pieces of %.10q", month)
		}
		all = append(all, batch...)
		return nil
	}
	wanted := messages.ListPiecesParameters{Sink: r.Sink, Month: month}
	_, err := nodeclient.Call[struct{}](ctx, r.Node, operator.ListPieces, wanted, nodeclient.Options{Item: collect})
	return all, err
}

// GetAll implements [Source]. It sends one request for several hundred pieces.
func (r Remote) GetAll(ctx context.Context, pieces []audittrail.Piece, each func(audittrail.Piece, []byte, error) error) error {
	for batch := range slices.Chunk(pieces, messages.MaxPieces) {
		d := &download{pending: batch, each: each}
		wanted := messages.DownloadPiecesParameters{Sink: r.Sink, Pieces: batch}
		_, err := nodeclient.Call[struct{}](ctx, r.Node, operator.DownloadPieces, wanted, nodeclient.Options{Data: d, Item: d.endPiece})
		if err != nil {
			return err
		}
		if len(d.pending) > 0 {
			return fmt.Errorf("the node has not sent %s", d.pending[0].Name())
		}
	}
	return nil
}

// download divides an answer into its pieces.
type download struct {
	pending []audittrail.Piece
	each    func(audittrail.Piece, []byte, error) error
	content bytes.Buffer
}

func (d *download) Write(p []byte) (int, error) {
	if d.content.Len()+len(p) > audittrail.MaxFile {
		return 0, errors.New("the node sends more than a piece can contain")
	}
	return d.content.Write(p)
}

func (d *download) endPiece(item json.RawMessage) error {
	var sent messages.SentPiece
	if err := json.Unmarshal(item, &sent); err != nil {
		return err
	}
	if len(d.pending) == 0 {
		return errors.New("the node sends more pieces than were requested")
	}
	piece := d.pending[0]
	d.pending = d.pending[1:]
	content := d.content.Bytes()
	d.content = bytes.Buffer{}
	if err := check(piece, content, sent); err != nil {
		return d.each(piece, nil, err)
	}
	return d.each(piece, content, nil)
}

func check(piece audittrail.Piece, content []byte, sent messages.SentPiece) error {
	switch {
	case sent.Missing:
		return snapshot.ErrNotFound
	case sent.Damaged:
		return audittrail.ErrDamaged
	case sent.Error != "":
		return errors.New(page.Printable(sent.Error))
	}
	return piece.Check(content)
}
