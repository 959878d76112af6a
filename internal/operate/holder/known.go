package holder

import (
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/operate/appraise"
)

// knownMachine is a machine that this person has confirmed.
type knownMachine struct {
	appraise.Machine
	NodeID  string `json:"node_id"`
	Cluster string `json:"cluster"`
}

// knownMachines are indexed by the fingerprints of the nodes' keys.
type knownMachines map[string]knownMachine

var knownFormat = stored.Format[knownMachines]{Schema: "strongroom.known-machines/v1", Implicit: true}

// check detects a copy of a node's disk in another machine, since the node's own key and its id are on that disk.
func (all knownMachines) check(r *Recipient) error {
	if before, seen := all[r.Key]; seen {
		return compare(before.Machine, r.Machine)
	}
	for _, other := range all {
		if other.TPM != "" && r.Machine.TPM == "" {
			return errors.New("it is new to you and shows no TPM, unlike the machines that you have confirmed")
		}
		if err := compare(other.Machine, r.Machine); err != nil && other.NodeID == r.Status.NodeID {
			return err
		}
	}
	return nil
}

func compare(before, now appraise.Machine) error {
	switch {
	case before.TPM == "" || before == now:
		return nil
	case now.TPM == "":
		return errors.New("it had a TPM before, and now shows none")
	case now.TPM != before.TPM:
		return errors.New("it has another TPM than before, so its disk may be in another machine")
	}
	return errors.New("its Secure Boot has other settings or keys than before (PCR 7)")
}

func (h *Holder) knownPath() string { return filepath.Join(string(h.Folder), "known-machines") }

func (h *Holder) knownMachines() (knownMachines, error) {
	known, err := knownFormat.ReadFile(h.knownPath())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, stored.IfDamaged(err, "restore the file, or delete it to trust the machines anew")
	}
	if known == nil {
		known = knownMachines{}
	}
	return known, nil
}

// pin records a machine. A folder on a read-only medium must not keep a cluster sealed.
func (h *Holder) pin(r *Recipient) {
	if err := h.record(r); err != nil {
		h.say("cannot remember %s for the next time: %v", r.Address, hints.Render(err))
	}
}

func (h *Holder) record(r *Recipient) error {
	known, err := h.knownMachines()
	if err != nil {
		return err
	}
	now := knownMachine{r.Machine, r.Status.NodeID, r.Status.Cluster}
	if now.TPM == "" { // An attestation that has failed once must not open the way for any TPM.
		now.Machine = known[r.Key].Machine
	}
	if now == known[r.Key] {
		return nil
	}
	known[r.Key] = now
	if err := h.Folder.Make(); err != nil {
		return err
	}
	return knownFormat.WriteFile(h.knownPath(), known, 0o600)
}
