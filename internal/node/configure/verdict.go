package configure

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/text"
)

// Verdict is what the client of a reload has found out with new connections.
type Verdict struct {
	Token     string `json:"token"`               // of the [Trial]
	Objection string `json:"objection,omitempty"` // empty: nothing is worse than before
}

// ErrNoTrial is the error of a verdict that comes too late, or is about another trial.
var ErrNoTrial = errors.New("no reload waits for this verdict")

// Deliver passes a verdict to the process that runs the trial. It appends to the trial's file, so that it can neither
// overwrite a return that begins at the same moment, nor bring back a trial that has just ended.
func (v Verdict) Deliver(root string) error {
	t, err := readJSON[Trial](root, trialPath)
	if err != nil {
		return err
	}
	if t == nil || t.Reverted || t.Token != v.Token {
		return ErrNoTrial
	}
	file, err := os.OpenFile(filepath.Join(root, trialPath), os.O_WRONLY|os.O_APPEND, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return ErrNoTrial
	}
	if err != nil {
		return err
	}
	err = json.NewEncoder(file).Encode(v)
	return errors.Join(err, file.Close())
}

// Verdict returns the first verdict that was delivered for the trial, or nil.
func (t *Trial) Verdict() *Verdict {
	content, err := text.ReadFileUpTo(filepath.Join(t.root, trialPath), maxJSON)
	if err != nil {
		return nil
	}
	values := json.NewDecoder(bytes.NewReader(content))
	if values.Decode(new(Trial)) != nil {
		return nil
	}
	for {
		var v Verdict
		if values.Decode(&v) != nil {
			return nil
		}
		if v.Token == t.Token {
			return &v
		}
	}
}
