package outbox

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
)

// request has the parameters of all operations.
type request struct {
	Path    string  `json:"path,omitempty"`  // of a folder or a piece, as in a store
	Place   string  `json:"place,omitempty"` // the name of a store, or "fetched"
	Through Numbers `json:"through,omitempty"`
	Error   string  `json:"error,omitempty"` // of an upload
	Hint    string  `json:"hint,omitempty"`
}

const maxRequest = 1 << 20

// listing is the content of a folder.
type listing struct {
	Folders []string             `json:"folders,omitempty"`
	Objects []objectstore.Object `json:"objects,omitempty"`
}

// Serve answers clients until the context ends. No operation opens a path that a client names.
func (o *Outbox) Serve(ctx context.Context, listener net.Listener) error {
	mux := http.NewServeMux()
	mux.Handle("POST /seal", handler(inJSON(o.sealNow)))
	mux.Handle("POST /end", handler(inJSON(locked(o, o.end))))
	mux.Handle("POST /status", handler(inJSON(locked(o, o.currentStatus))))
	mux.Handle("POST /waiting", handler(inJSON(locked(o, o.waiting))))
	mux.Handle("POST /copied", handler(inJSON(locked(o, o.copied))))
	mux.Handle("POST /list", handler(inJSON(locked(o, o.list))))
	mux.Handle("POST /read", handler(locked(o, o.read)))
	server := &http.Server{Handler: mux, ReadHeaderTimeout: time.Minute}
	defer context.AfterFunc(ctx, func() { server.Close() })()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("cannot serve the outbox: %w", err)
	}
	return nil
}

type operation[T any] func(context.Context, request) (T, error)

func locked[T any](o *Outbox, do operation[T]) operation[T] {
	return func(ctx context.Context, r request) (result T, err error) {
		o.mu.Lock()
		defer o.mu.Unlock()
		if err := o.load(ctx); err != nil {
			return result, err
		}
		return do(ctx, r)
	}
}

func inJSON[T any](do operation[T]) operation[[]byte] {
	return func(ctx context.Context, r request) ([]byte, error) {
		result, err := do(ctx, r)
		if err != nil {
			return nil, err
		}
		return json.Marshal(result)
	}
}

func handler(do operation[[]byte]) http.HandlerFunc {
	return func(w http.ResponseWriter, incoming *http.Request) {
		var r request
		if err := json.NewDecoder(io.LimitReader(incoming.Body, maxRequest)).Decode(&r); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		result, err := do(incoming.Context(), r)
		switch {
		case errors.Is(err, objectstore.ErrNotFound):
			w.WriteHeader(http.StatusNotFound)
		case err != nil:
			http.Error(w, hints.Render(err), http.StatusInternalServerError)
		default:
			_, _ = w.Write(result) // The client notices a failure.
		}
	}
}

func (o *Outbox) sealNow(ctx context.Context, _ request) (Status, error) {
	err := o.seal(ctx, everything)
	o.mu.Lock()
	defer o.mu.Unlock()
	o.askedAt = time.Time{}
	return o.publish(), errors.Join(err, o.missedFailure)
}

// end adds a final piece, unless the head is one.
func (o *Outbox) end(ctx context.Context, _ request) (Status, error) {
	if o.state.Head.IsFinal() {
		return o.status(), nil
	}
	w, err := o.writer()
	if err != nil {
		return Status{}, err
	}
	final, err := w.SealFinal(o.Now())
	if err != nil {
		return Status{}, err
	}
	if err := o.hold(ctx, w.Cluster, final.Piece, final.Content); err != nil {
		return Status{}, err
	}
	o.state.Head = final.Piece
	err = o.save()
	return o.status(), err
}

func (o *Outbox) currentStatus(context.Context, request) (Status, error) {
	err := o.countUnsealed()
	return o.status(), err
}

// waiting returns each stream's pieces in the order of their numbers.
func (o *Outbox) waiting(_ context.Context, r request) ([]Held, error) {
	waiting := o.waitingFor(r.Place)
	slices.SortStableFunc(waiting, func(a, b Held) int { return cmp.Compare(a.Piece.Number, b.Piece.Number) })
	return waiting, nil
}

func (o *Outbox) copied(ctx context.Context, r request) (Status, error) {
	if o.attempts == nil {
		o.attempts = map[string]StoreStatus{}
	}
	o.attempts[r.Place] = StoreStatus{Error: r.Error, Hint: r.Hint, TriedAt: o.Now().UTC()}
	if len(r.Through) > 0 {
		o.state.noteCopies(r.Place, r.Through)
		o.logOnce(o.save()) // On a full partition, the copies are known until the next start.
	}
	err := errors.Join(o.load(ctx), o.countUnsealed())
	return o.publish(), err
}

func (h Held) folder() string { return path.Join(audittrail.Folder, h.Cluster, h.Piece.Month()) }

func (o *Outbox) list(_ context.Context, r request) (l listing, _ error) {
	prefix := strings.TrimPrefix(r.Path+"/", "/")
	for _, h := range o.held {
		below, isInside := strings.CutPrefix(h.folder()+"/", prefix)
		name, _, _ := strings.Cut(below, "/")
		switch {
		case !isInside:
		case name == "":
			l.Objects = append(l.Objects, objectstore.Object{Name: h.Piece.Name(), Size: h.Bytes})
		case !slices.Contains(l.Folders, name):
			l.Folders = append(l.Folders, name)
		}
	}
	return l, nil
}

// read gives up a piece that the disk has damaged, which would otherwise hold back all later ones.
func (o *Outbox) read(ctx context.Context, r request) ([]byte, error) {
	wanted, err := audittrail.ParseName(path.Base(r.Path))
	i := slices.IndexFunc(o.held, func(h Held) bool { return h.Piece.Sum == wanted.Sum && h.folder() == path.Dir(r.Path) })
	if err != nil || i < 0 {
		return nil, objectstore.ErrNotFound
	}
	h := o.held[i]
	content, err := o.storeOf(h).Get(ctx, h.Piece)
	isUnusable := errors.Is(err, audittrail.ErrDamaged) || errors.Is(err, objectstore.ErrNotFound)
	if !isUnusable {
		return content, err
	}
	o.Log.Error("cannot read a piece in the outbox", "piece", h.Piece.Name(), "error", err)
	if err := o.deletePiece(ctx, h); err != nil {
		return nil, err
	}
	o.held = slices.Delete(o.held, i, i+1)
	return nil, cmp.Or(o.save(), objectstore.ErrNotFound)
}
