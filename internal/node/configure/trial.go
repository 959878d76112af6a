package configure

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configsig"
	"github.com/strongroom/strongroom/internal/node/source"
)

const (
	// trialPath contains the [Trial], followed by its [Verdict]. It is on a tmpfs, so a power cut ends the trial, and
	// nobody can plant one on the disk.
	trialPath = node.ReloadTrialPath
	// fingerprintPath contains a digest of all that the server reads only when it starts.
	fingerprintPath = "/run/hostcheck/server.sha256"
)

// Trial is a reload of node.hcl whose result is not known yet. It tells [Run] which node.hcl to use. Before Run uses
// a new one, it makes sure that the next boot would use the previous one.
type Trial struct {
	Token       string `json:"token"`       // a [Verdict] must repeat it
	Previous    []byte `json:"previous"`    // nil: the node is not configured
	PreviousID  string `json:"previous_id"` // names the copy of the certificates and secrets of Previous
	Fingerprint string `json:"fingerprint"` // of the server's files for Previous
	Sent        []byte `json:"sent"`        // nil: the source is read again
	Forget      bool   `json:"forget"`      // a node.hcl that was sent earlier no longer counts
	Terms       Terms  `json:"terms"`
	Reverted    bool   `json:"reverted"`
	// Run records the digest of the source's node.hcl, whether that one replaces the kept file, the tags for Sent, and
	// its warnings.
	Source     string   `json:"source"`
	FromSource bool     `json:"from_source"`
	Tags       []string `json:"tags"`
	Noted      Warnings `json:"warnings"`
	// Credentials says that some were sent. Run records the names for [Trial.NewCredentials].
	Credentials bool     `json:"credentials,omitempty"`
	Differing   []string `json:"differing,omitempty"`
	Used        []string `json:"used,omitempty"`
	Checked     []string `json:"checked,omitempty"`

	root string
}

// Warnings are what the operator must learn about each outcome of a trial.
type Warnings struct {
	IfAccepted []string `json:"if_accepted"`
	IfFailed   []string `json:"if_failed"`
}

// Terms are what the operation knows about a trial, and [Run] cannot find out.
type Terms struct {
	Members []netip.Addr `json:"members"` // cluster_peers must go on admitting them
	// The operator block must go on admitting the client's address, and one of the CAs that have issued its
	// certificate. Both are optional.
	Client  netip.Addr `json:"client"`
	Issuers []string   `json:"issuers"` // the fingerprints of their keys
	// NoData says that the server has no data, so that the node may still change its cluster.
	NoData bool `json:"no_data"`
	// NoProof accepts a sent file that the next boot would not use.
	NoProof bool `json:"no_proof"`
	// Confirmed says that the node returns unless the client reaches it on a new connection.
	Confirmed bool `json:"confirmed,omitempty"`
	// Vouchers are the client's signatures of the files that the node may have to keep.
	Vouchers map[configsig.Purpose]*configsig.Voucher `json:"vouchers"`
}

// Current returns the node.hcl in use, and a value that changes when the server needs a restart.
func Current(root string) (document []byte, fingerprint string) {
	document, _ = text.ReadFile(filepath.Join(root, documentPath))
	sum, _ := text.ReadFile(filepath.Join(root, fingerprintPath))
	return document, string(sum)
}

// BeginTrial begins a trial of sent, or of the source's node.hcl if sent is nil.
func BeginTrial(root string, sent []byte, forget bool) (*Trial, error) {
	t := &Trial{Token: rand.Text(), PreviousID: rand.Text(), Sent: sent, Forget: forget, root: root}
	t.Previous, t.Fingerprint = Current(root)
	if abandoned, _ := readJSON[Trial](root, trialPath); abandoned != nil {
		// Nobody knows whether the current one works, or which one the server has read.
		t.Previous, t.PreviousID, t.Fingerprint = abandoned.Previous, abandoned.PreviousID, ""
	}
	return t, writeJSON(root, trialPath, t)
}

// Require sets the terms of the trial.
func (t *Trial) Require(terms Terms) error {
	t.Terms = terms
	return writeJSON(t.root, trialPath, t)
}

// mayChangeNetwork reports whether the node would get out of a wrong network by itself. The previous file of a source that
// has changed is not certain to count at the next boot, so only a sent file qualifies.
func (t *Trial) mayChangeNetwork() bool {
	return t.Terms.Confirmed && t.Sent != nil && t.Previous != nil
}

// ChangesInterfaces reports whether the trial is going to change ports, addresses or routes.
func (t *Trial) ChangesInterfaces() bool {
	if !t.mayChangeNetwork() {
		return false
	}
	before := node.ParseNetwork(t.Previous, node.Image{})
	after := node.ParseNetwork(t.Sent, node.Image{})
	isInvalid := after == nil && hasNetworkBlock(t.Sent)
	return !isInvalid && !sameNetwork(interfacesOf(before), interfacesOf(after))
}

// Accept makes the node.hcl and the credentials of the trial those of later boots, and ends the trial.
func (t *Trial) Accept() error {
	recorded, err := readJSON[Trial](t.root, trialPath)
	if err != nil {
		return err
	}
	if recorded == nil || recorded.Source == "" {
		return errors.New("hostcheck configure has not used it")
	}
	if err := t.acceptCredentials(func() error { return t.acceptConfig(recorded) }); err != nil {
		return err
	}
	return t.End()
}

func (t *Trial) acceptConfig(recorded *Trial) error {
	switch {
	case t.Sent != nil && node.Digest(t.Sent) != recorded.Source:
		return recorded.keptSent().write(t.root)
	case t.Sent != nil || recorded.FromSource:
		return removeDurably(t.root, node.KeptConfigPath)
	}
	return nil
}

// keptSent returns the sent file as the node keeps it.
func (t *Trial) keptSent() kept {
	return kept{Content: t.Sent, Instead: t.Source, Sent: true, Tags: t.Tags, Voucher: t.Terms.Vouchers[configsig.Sent]}
}

// Warnings returns those of [Run], until the trial is accepted or reverted.
func (t *Trial) Warnings() Warnings {
	recorded, _ := readJSON[Trial](t.root, trialPath)
	if recorded == nil {
		return Warnings{}
	}
	return recorded.Noted
}

// replacesKept reports whether the trial ends the claim of a kept file, whatever that file contains.
func (t *Trial) replacesKept(found source.Document) bool {
	return t.Sent != nil || t.Forget || t.differsFromPrevious(found)
}

func (t *Trial) differsFromPrevious(found source.Document) bool {
	return t.Previous != nil && node.Digest(t.Previous) != node.Digest(found.Content)
}

// Revert has the next run use the previous node.hcl with the certificates and secrets that it had. It asks no source,
// because the source may be what has failed.
func (t *Trial) Revert() error {
	t.Reverted = true
	return writeJSON(t.root, trialPath, t)
}

// End ends the trial.
func (t *Trial) End() error {
	if err := removeDurably(t.root, trialPath); err != nil {
		return err
	}
	t.forgetCredentials()
	return nil
}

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
