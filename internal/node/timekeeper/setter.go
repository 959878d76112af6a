package timekeeper

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
)

// maxDowntime is longer than any machine stays off. A shorter gap must be believed, or a machine that returns would
// accept the certificates that have expired meanwhile.
const maxDowntime = 5 * 365 * 24 * time.Hour

// Setter is the program of [Unit].
type Setter struct {
	Clock
	Set func(time.Time) error
	Log *slog.Logger
}

// Run applies the correction that was requested. Without one, it compares the clock with the saved time. It never
// overrules a time server.
func (s Setter) Run() error {
	request, err := s.takeRequest()
	if err != nil {
		return err
	}
	synchronised, err := s.IsSynchronised()
	if err != nil {
		return err
	}
	switch {
	case synchronised:
	case request == nil:
		err = s.restore()
	case request.isFresh(s.Now()):
		err = s.correct(*request)
	}
	if err != nil {
		return err
	}
	return s.save()
}

func (s Setter) takeRequest() (*Sample, error) {
	content, err := os.ReadFile(s.path(requestPath))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if err := os.Remove(s.path(requestPath)); err != nil {
		return nil, err
	}
	var request Sample
	if err := json.Unmarshal(content, &request); err != nil {
		return nil, fmt.Errorf("read %s: %w", requestPath, err)
	}
	return &request, nil
}

func (s Setter) restore() error {
	saved, err := os.Stat(s.path(savedPath))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	downtime := s.Now().Sub(saved.ModTime())
	isPlausible := downtime > -Tolerance && downtime < maxDowntime
	if isPlausible {
		return nil
	}
	s.Log.Warn("the hardware clock has lost the time: continuing from the saved time", "saved", saved.ModTime())
	if err := os.WriteFile(s.path(estimatedPath), nil, 0o644); err != nil {
		return err
	}
	return s.Set(saved.ModTime())
}

func (s Setter) correct(request Sample) error {
	s.Log.Warn("setting the clock without a time server", "offset", request.Offset())
	if err := s.Set(s.Now().Add(request.Offset())); err != nil {
		return err
	}
	return s.endEstimate()
}

func (c Clock) endEstimate() error {
	if err := os.Remove(c.path(estimatedPath)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// RunUnit starts a unit, and waits for its end.
type RunUnit func(ctx context.Context, name string) error

// Follow has [Unit] set the clock to the other clock of a sample.
func (c Clock) Follow(ctx context.Context, sample Sample, run RunUnit) error {
	if !c.has(savedPath) {
		return ErrUnmanaged
	}
	content, err := json.Marshal(sample)
	if err != nil {
		return err
	}
	if err := atomicfile.WriteFile(c.path(requestPath), content, 0o600); err != nil {
		return err
	}
	return run(ctx, Unit)
}
