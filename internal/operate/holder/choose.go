package holder

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// Given is a share from outside the folder: an envelope from a sink, or a share as the server has printed it.
type Given struct {
	envelope keyshares.Envelope
	plain    []byte
}

// ParseGiven reads either form.
func ParseGiven(content []byte) (*Given, error) {
	if bytes.Contains(content, []byte("{")) {
		e, err := keyshares.ParseEnvelope(content)
		if err == nil && !e.IsShare() {
			err = fmt.Errorf("it contains %s, and not a key share", e)
		}
		return &Given{envelope: e}, err
	}
	line, _ := text.Line(content) // What is not a line is not a share either.
	line = bytes.TrimSpace(line)
	return &Given{plain: line}, keyshares.CheckForm(line)
}

// Shares are a person's decrypted shares of one set. Most people have one.
type Shares struct {
	List   []messages.Share
	Roster keyshares.Roster // zero: unknown
}

// String describes the shares within a sentence.
func (s Shares) String() string {
	switch {
	case len(s.List) != 1:
		return fmt.Sprintf("your %d shares", len(s.List))
	case s.List[0].Holder == "":
		return "your share"
	}
	return "the share of " + s.List[0].Holder
}

type opening struct {
	secret []byte
	err    error
}

// Open decrypts an envelope only once, because a hardware key may ask for a touch each time.
func (h *Holder) Open(e keyshares.Envelope) ([]byte, error) {
	whole, err := e.Bytes()
	if err != nil {
		return nil, err
	}
	o, tried := h.opened[string(whole)]
	if tried {
		return o.secret, o.err
	}
	keys, err := h.Identity.Keys()
	if err != nil {
		return nil, err
	}
	o.secret, o.err = e.Decrypt(keys)
	h.opened[string(whole)] = o
	return o.secret, o.err
}

// choose returns this person's shares among those that a server's data requires.
func (h *Holder) choose(cluster string, data raftdata.Keys) (Shares, error) {
	if h.hasPlainShare() {
		if err := h.checkName(cluster); err != nil {
			return Shares{}, err
		}
		return Shares{List: []messages.Share{{Secret: h.Given.plain}}}, nil
	}
	all, unreadable := h.candidates(requiredBy(cluster, data))
	fitting, err := oneSet(all, cluster, data)
	if err != nil {
		return Shares{}, err
	}
	if h.Given != nil && h.Unchecked {
		fitting = all
	}
	chosen, failure := h.openAll(fitting)
	if len(chosen.List) > 0 {
		return chosen, nil
	}
	if err := errors.Join(failure, unreadable); err != nil {
		return Shares{}, err
	}
	return Shares{}, h.whyNone(all, cluster, data)
}

func (h *Holder) hasPlainShare() bool { return h.Given != nil && h.Given.plain != nil }

// checkName compares a cluster's name with those that this person has used in this context, for a share that names none.
func (h *Holder) checkName(cluster string) error {
	var names []string
	saved, _ := h.Folder.List()
	for _, e := range saved {
		names = append(names, e.Cluster)
	}
	known, _ := h.knownMachines() // admit has reported a failure.
	for _, machine := range known {
		names = append(names, machine.Cluster)
	}
	if len(names) == 0 || slices.Contains(names, cluster) || h.Unchecked {
		return nil
	}
	return hints.With(fmt.Errorf("this node belongs to the cluster %q, and you have used this context for %q", cluster, names[0]),
		"select another context; if the cluster has a new name, run imagebuild unseal --unchecked")
}

// openAll decrypts those shares of one set that are this person's. It reports a damaged one only if there is no other.
func (h *Holder) openAll(set []keyshares.Envelope) (Shares, error) {
	var chosen Shares
	var failure error
	for _, e := range set {
		secret, err := h.Open(e)
		isCopy := slices.ContainsFunc(chosen.List, func(s messages.Share) bool { return s.Holder == e.Owner() })
		switch {
		case errors.Is(err, keyshares.ErrOtherIdentity), isCopy:
		case err != nil:
			failure = err
		default:
			chosen.List = append(chosen.List, messages.Share{Holder: e.Owner(), Secret: secret})
			chosen.Roster = e.Roster()
		}
	}
	if len(chosen.List) > 0 {
		return chosen, nil
	}
	return chosen, failure
}

// candidates returns the shares to choose from. Of the stored ones, it takes those that are wanted and this person's.
func (h *Holder) candidates(wanted func(keyshares.Envelope) bool) ([]keyshares.Envelope, error) {
	if h.Given != nil {
		return []keyshares.Envelope{h.Given.envelope}, nil
	}
	all, err := h.Folder.List()
	all = append(all, h.expected...)
	for _, e := range h.storedBesides(all) {
		if wanted(e) && h.Opens(e) {
			all = append(all, e)
		}
	}
	return slices.DeleteFunc(all, func(e keyshares.Envelope) bool { return !e.IsShare() }), err
}

// oneSet returns the shares that fit. It does not guess between sets, because a wrong share voids those of the others.
func oneSet(all []keyshares.Envelope, cluster string, data raftdata.Keys) ([]keyshares.Envelope, error) {
	var fitting, exact []keyshares.Envelope
	for _, e := range all {
		if !e.IsShare() || e.Fits(cluster, data) != nil {
			continue
		}
		fitting = append(fitting, e)
		if e.Storage != "" && e.Storage == data.Digest {
			exact = append(exact, e)
		}
	}
	if len(exact) > 0 {
		return exact, nil
	}
	for _, e := range fitting {
		if e.Node != fitting[0].Node || e.Ceremony != fitting[0].Ceremony {
			return nil, hints.With(errors.New("you have several shares, and the node cannot say which one it requires"),
				"name one, as in imagebuild unseal --share FILE; imagebuild shares list shows the files")
		}
	}
	return fitting, nil
}

// whyNone explains the newest share that this person can decrypt.
func (h *Holder) whyNone(all []keyshares.Envelope, cluster string, data raftdata.Keys) error {
	if len(all) == 0 {
		return hints.With(fmt.Errorf("%s contains no share", h.Folder),
			"run imagebuild shares fetch; pass a share from a sink as in imagebuild unseal --share FILE, "+
				"or type one as in imagebuild unseal --share -")
	}
	for _, e := range slices.Backward(all) {
		_, err := h.Open(e)
		if err == nil {
			return h.whyNot(e, all, cluster, data)
		}
		if !errors.Is(err, keyshares.ErrOtherIdentity) {
			return err
		}
	}
	return h.wrongIdentity(all[len(all)-1])
}

// whyNot explains a share that does not fit. Its holder may have got the fitting one for another key.
func (h *Holder) whyNot(e keyshares.Envelope, all []keyshares.Envelope, cluster string, data raftdata.Keys) error {
	for _, other := range all {
		if other.Owner() == e.Owner() && other.Fits(cluster, data) == nil {
			return h.wrongIdentity(other)
		}
	}
	return e.Fits(cluster, data)
}

func (h *Holder) wrongIdentity(e keyshares.Envelope) error {
	return hints.With(fmt.Errorf("the identity %s does not decrypt %s, which is encrypted to %.100s", h.Identity, e, e.Recipient),
		"name the private key for that public key with --identity")
}
