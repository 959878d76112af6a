package configure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/node/keystore"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/seed"
)

// selection are the changed credentials of one run.
type selection struct {
	changes
	// doubts says for each change that is not in use why that is so. Such a change stays in the store, because it may
	// be genuine.
	doubts map[string]error
}

// doubtAbout returns why a change is not in use, or nil. The changes of a set are used together or not at all.
func (s selection) doubtAbout(name string) error {
	if _, isChanged := s.ByName[name]; !isChanged || s.doubts[name] != nil {
		return s.doubts[name]
	}
	for _, other := range s.names() {
		if doubt := s.doubts[other]; doubt != nil && credential.Together(name, other) {
			return fmt.Errorf("it belongs with %s: %w", other, doubt)
		}
	}
	return nil
}

// lost returns the names of the changes that the store has not returned.
func (s selection) lost() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.doubts)), func(name string) bool {
		_, isStored := s.ByName[name]
		return isStored
	})
}

// credentialChooser decides which of the credentials that reloads have changed are in use, and publishes those.
type credentialChooser struct {
	root   string
	log    *slog.Logger
	mode   mode
	trial  *Trial
	source sourceCredentials
	reader reference.Reader // sees what has been published
}

// choose publishes the changed credentials. It returns an examiner that knows the changed operators' CA.
func (cc credentialChooser) choose(ctx context.Context, e examiner) (examiner, error) {
	s := cc.selectStored(ctx, e)
	if cc.mode == trying {
		if err := errors.Join(cc.settleStored(e), cc.try(e, &s)); err != nil {
			return e, err
		}
	}
	state := credential.State{Cluster: e.clusterName()}
	values := credential.Values{}
	for _, name := range seed.Credentials() {
		c, isChanged := s.ByName[name]
		switch doubt := s.doubtAbout(name); {
		case doubt != nil:
			cc.log.ErrorContext(ctx, "a changed credential is not in use", "name", name, "reason", hints.Line(doubt))
			state.Ignored = append(state.Ignored, name)
			cc.warnOfDoubt(name, doubt)
			if cc.waitsFor(doubt) {
				values[name] = nil
			}
		case isChanged && len(c.Value) == 0:
			state.Removed = append(state.Removed, name)
			values[name] = nil
		case isChanged:
			state.Changed = append(state.Changed, name)
			values[name] = c.Value
		}
	}
	if cc.mode == trying {
		if err := cc.noteDifferences(values); err != nil {
			return e, err
		}
	}
	// Without its CA, the API would use the last one. That is on the clear partition, so it must not come into use while
	// a reload could succeed.
	if doubt := s.doubts[node.CredentialOperatorCA]; doubt != nil && !errors.Is(doubt, keystore.ErrLocked) {
		delete(values, node.CredentialOperatorCA)
	}
	return e.following(s.Operators), cc.publish(values, state)
}

// waitsFor reports whether a doubt keeps the server down, instead of letting it use the source's value. That is so if
// the doubt may pass, or if the previous image may not have it.
func (cc credentialChooser) waitsFor(doubt error) bool {
	mayPass := errors.Is(doubt, keystore.ErrLocked) || errors.Is(doubt, errNoOperatorsCA) || errors.Is(doubt, stored.ErrNewer)
	return mayPass || imageIsOnTrial(cc.root)
}

// selectStored verifies the stored changes, and leaves out those that the source has superseded. Outside a trial it
// also brings the store up to date.
func (cc credentialChooser) selectStored(ctx context.Context, e examiner) selection {
	record, unreadable := readChanges(cc.root)
	s := selection{changes: record.with(cc.digestOfNextBoot(e)), doubts: map[string]error{}}
	if len(record.Current.ByName) == 0 && record.NextWith == "" {
		for _, name := range listedChanges(cc.root) {
			s.doubts[name] = cmp.Or(unreadable, errors.New("the node's store has lost it"))
		}
		return s
	}
	e = e.following(s.Operators)
	for name, c := range s.ByName {
		if cc.source.isSuperseded(name, c) {
			cc.log.InfoContext(ctx, "the source has a new value, which replaces the changed credential", "name", name)
			delete(s.ByName, name)
			continue
		}
		if err := e.checkChange(name, c); err != nil {
			s.doubts[name] = err
			continue
		}
		if tags := cc.source.tagsOfChange(name, c); tags != nil && e.found.Source != node.ConfigPath {
			c.Tags = tags
			s.ByName[name] = c
		}
	}
	if cc.mode == booting && !reflect.DeepEqual(record, storedChanges{Current: s.changes}) {
		if err := s.save(cc.root); err != nil { // A full disk must not keep the node down.
			cc.log.WarnContext(ctx, "cannot update the record of changed credentials", "error", err)
		}
	}
	return s
}

// digestOfNextBoot names the node.hcl that the last reload has left in force.
func (cc credentialChooser) digestOfNextBoot(e examiner) string {
	found := node.Digest(e.found.Content)
	if k, _ := readKept(cc.root); k != nil && k.Instead == found {
		return node.Digest(k.Content)
	}
	return found
}

func (cc credentialChooser) publish(values credential.Values, state credential.State) error {
	if err := credential.Publish(cc.root, values); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(filepath.Join(cc.root, credential.StatePath)), 0o755); err != nil {
		return err
	}
	if err := writeJSON(cc.root, credential.StatePath, state); err != nil {
		return err
	}
	return writeMeasurements(cc.root, cc.reader)
}

// check returns an error if the node lacks a credential that it should have.
func (cc credentialChooser) check(config *node.Config) error {
	state := credential.ReadState(cc.root)
	for _, name := range state.Removed {
		if refersTo(config, name) {
			return hints.With(fmt.Errorf("node.hcl needs the credential %s, which an admin has removed", name),
				"send a node.hcl without it, or send a value")
		}
	}
	values, err := credential.Published(cc.root)
	if err != nil {
		return err
	}
	withheld := cc.source.sources.SeedSecrets().Withheld
	var missing []string
	for _, name := range seed.Credentials() {
		_, isReplaced := values[name]
		isAwaited := isReplaced && slices.Contains(state.Ignored, name)
		isLost := !isReplaced && slices.Contains(withheld, name) && cc.source.value(name) == nil
		if isAwaited || isLost {
			missing = append(missing, name)
		}
	}
	if missing == nil {
		return nil
	}
	return hints.With(fmt.Errorf("cannot read or verify these credentials in the node's store: %s", strings.Join(missing, ", ")),
		"if the encrypted partitions are locked, see imagebuild help encryption; otherwise send the values with imagebuild node reload "+
			"--credential, and name those that the node no longer needs with imagebuild node reload --remove-credential")
}

func refersTo(config *node.Config, name string) bool {
	return slices.Contains(config.References(), node.Reference("credential:"+name))
}

// writeMeasurements copies the credential with the expected measurements to a file that everybody can read: systemd shows a service only its
// own credentials, and this one is not secret.
func writeMeasurements(root string, reader reference.Reader) error {
	content, err := reader.Credential(node.CredentialMeasurements, seed.MaxCredentials)
	path := filepath.Join(root, "/run/hostcheck/"+node.CredentialMeasurements)
	if errors.Is(err, fs.ErrNotExist) {
		return os.RemoveAll(path)
	}
	if err == nil {
		err = atomicfile.WriteFile(path, content, 0o644)
	}
	if err != nil {
		return fmt.Errorf("cannot copy credential %s: %w", node.CredentialMeasurements, err)
	}
	return nil
}
