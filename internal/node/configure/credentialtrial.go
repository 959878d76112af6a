package configure

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/keystore"
	"github.com/strongroom/strongroom/internal/node/seed"
)

// The values of a trial are not in [trialPath], which the agent can read. They reach the disk only when it is accepted.
const (
	trialDirectory = credential.Directory + "/trial"
	requestPath    = trialDirectory + "/request.json" // a [credential.Request]
	outcomePath    = trialDirectory + "/outcome.json" // the [storedChanges] if the trial is accepted
	beforePath     = trialDirectory + "/before.json"  // [publishedBefore]
)

const resendHint = "name each of them in the same imagebuild node reload with --credential or --restore-credential"

// publishedBefore is what the return from a trial restores.
type publishedBefore struct {
	ID     string            `json:"id"` // see [Trial]
	Values credential.Values `json:"values"`
	State  credential.State  `json:"state"`
}

// Send adds changes of credentials to the trial.
func (t *Trial) Send(request credential.Request) error {
	if request.IsZero() {
		return nil
	}
	t.Credentials = true
	if err := writeTrialFile(t.root, requestPath, request); err != nil {
		return err
	}
	return writeJSON(t.root, trialPath, t)
}

// NewCredentials returns the names of the credentials that the trial has given another value, and those among them that
// node.hcl uses outside its snapshot and bootstrap blocks.
func (t *Trial) NewCredentials() (all, used []string) {
	recorded, _ := readJSON[Trial](t.root, trialPath)
	if recorded == nil {
		return nil, nil
	}
	return recorded.Differing, recorded.Used
}

// settleStored completes the record of an earlier trial, whose credentials would otherwise end with its node.hcl.
func (cc credentialChooser) settleStored(e examiner) error {
	stored, _ := readChanges(cc.root) // selectStored reports a record that cannot be read.
	if stored.NextWith == "" {
		return nil
	}
	return stored.with(cc.digestOfNextBoot(e)).save(cc.root)
}

// warnOfDoubt tells the operator of a reload about a change that is not in use. The reload may be the cause.
func (cc credentialChooser) warnOfDoubt(name string, doubt error) {
	if cc.mode != trying {
		return
	}
	warning := fmt.Sprintf("the next boot would not use the changed %s: %s; send it again", name, hints.Line(doubt))
	cc.trial.Noted.IfAccepted = append(cc.trial.Noted.IfAccepted, warning)
	cc.trial.Noted.IfFailed = append(cc.trial.Noted.IfFailed, warning)
}

// try applies the admin's request to s.
func (cc credentialChooser) try(e examiner, s *selection) error {
	if !cc.trial.Credentials {
		return nil
	}
	request, err := readJSON[credential.Request](cc.root, requestPath)
	if request == nil {
		return errors.Join(errors.New("the credentials that were sent are gone"), err)
	}
	if _, err := readChanges(cc.root); errors.Is(err, keystore.ErrLocked) {
		return hints.With(err, "see imagebuild help encryption")
	}
	current := s.clone()
	for _, name := range slices.Concat(request.Restore, request.Values.Names()) {
		delete(s.ByName, name)
		delete(s.doubts, name)
	}
	if lost := s.lost(); len(lost) > 0 { // A new record would end the notice about them.
		return hints.With(fmt.Errorf("the node cannot read its changes of %s", strings.Join(lost, ", ")), resendHint)
	}
	for _, name := range request.Values.Names() {
		value := request.Values[name]
		isSourceValue := len(value) > 0 && bytes.Equal(value, cc.source.value(name))
		if isSourceValue {
			continue
		}
		if len(value) > 0 && cc.wouldExpose(name, current) && !request.AllowUnencrypted {
			return hints.With(fmt.Errorf("this node does not encrypt its data, so %s would be readable on its disk", name),
				"run imagebuild node reload --allow-unencrypted if you accept that, for example because the platform encrypts the disk")
		}
		c := change{Value: value, Instead: cc.source.digests(name), Voucher: request.Vouchers[name]}
		c.Tags = cc.source.tagsOfChange(name, c)
		if why := e.following(current.Operators).checkChange(name, c); why != nil {
			return hints.With(fmt.Errorf("the next boot would not use %s: %s", name, hints.Line(why)),
				"put the value into the node's source, or send it with a certificate that the source's node.hcl accepts")
		}
		s.ByName[name] = c
		if why := s.doubtAbout(name); why != nil {
			return hints.With(fmt.Errorf("the node would not use %s: %s", name, hints.Line(why)), resendHint)
		}
		if name == node.CredentialOperatorCA && !bytes.Equal(value, current.ByName[name].Value) {
			s.Operators = append(s.Operators, c)
		}
	}
	return writeTrialFile(cc.root, outcomePath, storedChanges{Current: current, Next: s.changes})
}

// wouldExpose reports whether keeping a credential puts a secret on a clear disk that has no earlier value of it.
func (cc credentialChooser) wouldExpose(name string, current changes) bool {
	store := keystore.Store{Root: cc.root}
	layThere := len(current.ByName[name].Value) > 0 || slices.Contains(cc.source.sources.SeedSecrets().Exposed, name)
	return credential.IsSecret(name) && !store.Encrypted() && !layThere
}

// noteDifferences records what was published before the trial, and which credentials differ with these values.
func (cc credentialChooser) noteDifferences(values credential.Values) error {
	before := cc.publishedBefore()
	if before == nil {
		published, err := credential.Published(cc.root)
		if err != nil {
			return err
		}
		if len(published) == 0 && len(values) == 0 && !cc.trial.Credentials {
			return nil
		}
		before = &publishedBefore{ID: cc.trial.PreviousID, Values: published, State: credential.ReadState(cc.root)}
		if err := writeTrialFile(cc.root, beforePath, before); err != nil {
			return err
		}
	}
	inEffect := func(v credential.Values, name string) []byte {
		if value, isChanged := v[name]; isChanged {
			return value
		}
		return cc.source.value(name)
	}
	cc.trial.Differing = slices.DeleteFunc(seed.Credentials(), func(name string) bool {
		return bytes.Equal(inEffect(before.Values, name), inEffect(values, name))
	})
	return nil
}

// CheckedCredentials returns the credentials of the listener for clients, for which [Run] refuses a wrong value.
func (t *Trial) CheckedCredentials() []string {
	recorded, _ := readJSON[Trial](t.root, trialPath)
	if recorded == nil {
		return nil
	}
	return recorded.Checked
}

// publishedBefore returns nil if this trial has not published anything.
func (cc credentialChooser) publishedBefore() *publishedBefore {
	before, _ := readJSONUpTo[publishedBefore](cc.root, beforePath, keystore.MaxSize)
	if before == nil || before.ID != cc.trial.PreviousID {
		return nil
	}
	return before
}

func (cc credentialChooser) restore() error {
	before := cc.publishedBefore()
	if before == nil {
		return nil
	}
	return cc.publish(before.Values, before.State)
}

// acceptCredentials keeps the credentials of the trial exactly if keepConfig keeps its node.hcl.
func (t *Trial) acceptCredentials(keepConfig func() error) error {
	if !t.Credentials {
		return keepConfig()
	}
	outcome, err := readJSONUpTo[storedChanges](t.root, outcomePath, keystore.MaxSize)
	if outcome == nil {
		return errors.Join(errors.New("hostcheck configure has not used the credentials"), err)
	}
	document, _ := Current(t.root)
	outcome.NextWith = node.Digest(document)
	if err := outcome.write(t.root); err != nil {
		return err
	}
	if err := keepConfig(); err != nil {
		return errors.Join(err, outcome.Current.save(t.root))
	}
	_ = outcome.Next.save(t.root) // The change is already kept, and the next boot tidies up.
	return nil
}

// forgetCredentials deletes the trial's copies of values. One that is left does no harm, because a trial uses only
// those that it has written.
func (t *Trial) forgetCredentials() {
	for _, path := range []string{requestPath, outcomePath, beforePath} {
		_ = os.Remove(filepath.Join(t.root, path))
	}
}

func writeTrialFile(root, path string, value any) error {
	if err := os.MkdirAll(filepath.Join(root, trialDirectory), 0o700); err != nil {
		return err
	}
	return writeJSON(root, path, value)
}
