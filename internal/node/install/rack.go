package install

import (
	"context"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/fetch"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node/datadisk"
	"github.com/strongroom/strongroom/internal/node/nodekey"
)

// Rack is an installation whose disk and seed come from "imagebuild rack".
type Rack struct {
	Root     string // "/" on a machine
	Dir      string // keeps the session for the next process of this boot
	Order    Order
	RootHash string
	SeedKeys []crypto.PublicKey
	Fetcher  fetch.Fetcher
	After    func(time.Duration) <-chan time.Time // pauses between attempts
	Log      func(string)

	session  session
	roots    *x509.CertPool
	hardware string // see [Finding.Hardware]
	finding  *Finding
	erasure  *Erasure
}

type session struct {
	Key []byte // in PEM, with its certificate
	Assignment
}

// Begin returns the selector of the machine's disk. The first call of a boot waits until the server has an assignment
// for this machine.
func (r *Rack) Begin(ctx context.Context) (datadisk.Selector, error) {
	if len(r.SeedKeys) == 0 {
		return datadisk.Selector{}, hints.With(errors.New("the image has no key to recognize imagebuild rack by"),
			"bake it with the parameter seed_keys")
	}
	path := filepath.Join(r.Dir, "session.json")
	content, err := text.ReadFile(path)
	first := errors.Is(err, fs.ErrNotExist)
	if first {
		r.session.Key, err = newSessionKey()
	} else if err == nil {
		err = json.Unmarshal(content, &r.session)
	}
	if err == nil {
		err = r.useKey()
	}
	if err != nil {
		return datadisk.Selector{}, fmt.Errorf("cannot set up the installer's key: %w", err)
	}
	if first {
		r.Log("asking imagebuild rack at " + r.url() + " what to do")
		reply, err := r.insist(ctx, StepHello)
		if err != nil {
			return datadisk.Selector{}, err
		}
		r.session.Assignment = reply.Assignment
		content, _ = json.Marshal(r.session) // It contains only bytes, text and booleans.
		if err := atomicfile.WriteFile(path, content, 0o600); err != nil {
			return datadisk.Selector{}, r.Failed(ctx, err)
		}
	}
	return datadisk.ParseSelector(r.session.Disk)
}

func newSessionKey() ([]byte, error) {
	key, err := nodekey.New()
	if err != nil {
		return nil, err
	}
	bundle, _, err := nodekey.Bundle(key, nil)
	return bundle, err
}

func (r *Rack) useKey() error {
	pair, err := tls.X509KeyPair(r.session.Key, r.session.Key)
	if err != nil {
		return err
	}
	r.Fetcher.Certificates = []tls.Certificate{pair}
	r.roots, err = serverRoots(r.SeedKeys, pair.PrivateKey.(crypto.Signer))
	return err
}

// Examine returns the state and the device of the selected disk. signatures is the output of wipefs. Unlike in
// [datadisk.CheckInstall], a disk with another image is no error, because a node may have been upgraded in place.
func (r *Rack) Examine(s datadisk.Selector, signatures []byte) (datadisk.State, string, error) {
	state, device, err := datadisk.CheckInstall(r.Root, s, signatures, HashTree(r.RootHash), r.Order.Image.Block)
	r.hardware = strings.Join(datadisk.IDs(r.Root, device), " ")
	wasBeingErased := r.hardware != "" && r.hardware == r.session.Interrupted
	switch {
	case errors.Is(err, datadisk.ErrOtherImage):
		return datadisk.Ours, device, nil
	case errors.Is(err, datadisk.ErrUnknownData) && wasBeingErased:
		return datadisk.Unfinished, device, nil
	}
	return state, device, err
}

// Run carries out the assignment on a disk in the state that Examine has returned.
func (r *Rack) Run(ctx context.Context, disk Target, state datadisk.State) error {
	progress := func(sentence string) { r.tell(ctx, StepProgress, sentence) }
	if state == datadisk.Foreign {
		return errors.New("the disk has foreign data")
	}
	r.finding = r.find(disk, state)
	if r.session.Examine {
		reply, err := r.insist(ctx, StepExamined)
		if err != nil {
			return err
		}
		r.session.Erase = reply.Erase
		r.session.Install = reply.Install
	}
	switch {
	case r.session.Erase:
		// A disk that looks empty is erased too, because only its first MiB has been read.
		erasure, err := Erase(ctx, disk, progress)
		if err != nil {
			return err
		}
		r.erasure = &erasure
		forgetBootEntry(r.Root, progress)
		if _, err := r.insist(ctx, StepErased); err != nil {
			return err
		}
	case state == datadisk.Installed:
		BootFirst(r.Root, disk, progress)
		r.tell(ctx, StepPresent, "the disk has this image already: restarting from it")
		return nil
	case state == datadisk.Ours:
		BootFirst(r.Root, disk, progress)
		r.tell(ctx, StepPresent, "the disk has the partitions of another Strongroom image: restarting from it")
		return nil
	}
	if !r.session.Install {
		return nil
	}
	download := Download{Order: r.Order, Fetcher: r.Fetcher, Roots: r.roots, Log: r.Log}
	seed := func(ctx context.Context) ([]byte, error) {
		reply, err := r.insist(ctx, StepSeed)
		return reply.Seed, err
	}
	err := Retry(ctx, r.After, r.Log, func() error {
		progress("writing the image to the disk " + r.session.Disk)
		return writeWithSeed(ctx, disk, disk.Size(), r.Order.Image, download.Fetch, seed, progress)
	})
	if err != nil {
		return err
	}
	r.finding = r.find(disk, datadisk.Installed)
	BootFirst(r.Root, disk, progress)
	r.tell(ctx, StepInstalled, "installed: restarting from the disk")
	return nil
}

// Failed tells the server why the installation has stopped, and returns the same error, which may be nil.
func (r *Rack) Failed(ctx context.Context, err error) error {
	if err != nil {
		_, _ = r.send(ctx, StepFailed, hints.Render(err)) // The console shows the error in any case.
	}
	return err
}

// tell sends a message that the installation does not depend on, so that a node starts even if the server has gone.
func (r *Rack) tell(ctx context.Context, step Step, sentence string) {
	r.Log(sentence)
	if step == StepProgress { // A download must not stall meanwhile.
		var cancel func()
		ctx, cancel = context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
	}
	_, _ = r.send(ctx, step, sentence)
}

// insist repeats a message until the server accepts it.
func (r *Rack) insist(ctx context.Context, step Step) (reply Reply, err error) {
	err = Retry(ctx, r.After, r.Log, func() error {
		if reply, err = r.send(ctx, step, ""); err != nil {
			return &SourceError{err}
		}
		return nil
	})
	return reply, err
}

func (r *Rack) send(ctx context.Context, step Step, sentence string) (reply Reply, err error) {
	m := Message{Identity: identify(r.Root), RootHash: r.RootHash, Step: step, Text: sentence}
	if step != StepFailed { // Its text may be long, and a message has a limit.
		m.Finding = r.finding
		m.Erasure = r.erasure
	}
	message, _ := json.Marshal(m) // It contains only bytes, text and booleans.
	body, err := r.Fetcher.Post(ctx, r.url(), r.roots, message, 2*SeedRoom)
	if err != nil {
		return Reply{}, err
	}
	if err := json.Unmarshal(body, &reply); err != nil {
		return Reply{}, fmt.Errorf("cannot read the answer of imagebuild rack: %w", err)
	}
	if reply.Refusal != "" {
		return Reply{}, errors.New("imagebuild rack refuses: " + page.Printable(reply.Refusal))
	}
	return reply, nil
}

func (r *Rack) url() string { return r.Order.URL[:strings.LastIndex(r.Order.URL, "/")+1] + RackPath }
