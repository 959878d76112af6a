package keys

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"filippo.io/age"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
)

// NodeSettings is what the folder of keys contributes to the node.hcl of every node, on all platforms.
type NodeSettings struct {
	Backup, Recovery Recipients
	// Revoked are the serial numbers of the withdrawn certificates. They include expired ones, so that a date alone never
	// changes node.hcl.
	Revoked []string
}

// ForNodes reads the settings. It needs no private key.
func ForNodes(dir clusterdir.Directory) (s NodeSettings, err error) {
	s.Backup, err = ReadRecipients(dir, clusterdir.BackupPublicKey)
	if err != nil {
		return s, err
	}
	s.Recovery, err = ReadRecipients(dir, clusterdir.RecoveryPublicKey)
	if err != nil {
		return s, err
	}
	g, err := readGrants(dir)
	if err != nil {
		return s, err
	}
	for _, c := range g.Withdrawn {
		s.Revoked = append(s.Revoked, c.Serial)
	}
	slices.Sort(s.Revoked)
	return s, nil
}

// Unrevoked returns the serial numbers that a list lacks. It accepts the spellings that node.hcl accepts.
func (s NodeSettings) Unrevoked(stated []string) []string {
	missing := slices.Clone(s.Revoked)
	for _, written := range stated {
		listed, _ := node.ParseSerial(written)
		missing = slices.DeleteFunc(missing, func(serial string) bool { return serial == listed })
	}
	return missing
}

// Recipients are the public halves of the keys in [clusterdir.BackupKey] or [clusterdir.RecoveryKey].
type Recipients struct {
	Present string
	// Retired keys still open old files. Nothing new may be encrypted to them.
	Retired []string
}

// ReadRecipients reads what [Recipients.File] returns. The result is zero if the file is missing.
func ReadRecipients(dir clusterdir.Directory, name string) (Recipients, error) {
	words, err := readWords(dir.Path(name))
	if errors.Is(err, fs.ErrNotExist) {
		return Recipients{}, nil
	}
	if err != nil {
		return Recipients{}, err
	}
	//lint:ignore SA1019 People choose their own kind of key.
	if _, err := age.ParseRecipients(strings.NewReader(strings.Join(words, "\n"))); err != nil { // It may quote a secret.
		return Recipients{}, hints.With(fmt.Errorf("%s is not a list of public age keys", dir.Path(name)), "restore the file from version control")
	}
	return Recipients{words[0], words[1:]}, nil
}

// RecipientsOf returns the public halves of a decrypted file of keys, whose first key is the present one.
func RecipientsOf(private []byte) (Recipients, error) {
	identities, err := age.ParseIdentities(bytes.NewReader(private))
	if err != nil {
		return Recipients{}, errors.New("the file is not a list of private age keys")
	}
	var all []string
	for _, identity := range identities {
		switch key := identity.(type) {
		case *age.X25519Identity:
			all = append(all, key.Recipient().String())
		case *age.HybridIdentity:
			all = append(all, key.Recipient().String())
		default:
			return Recipients{}, errors.New("the file contains an age key of an unknown type")
		}
	}
	return Recipients{all[0], all[1:]}, nil
}

// File returns the content of [clusterdir.BackupPublicKey] or [clusterdir.RecoveryPublicKey].
func (r Recipients) File() []byte {
	content := r.Present + "\n"
	for _, key := range r.Retired {
		content += key + " # retired\n"
	}
	return []byte(content)
}

// IsRetired reports whether nothing new may be encrypted to a public key.
func (r Recipients) IsRetired(key string) bool { return slices.Contains(r.Retired, key) }

// Contains reports whether a public key is the present one or a retired one.
func (r Recipients) Contains(key string) bool { return key == r.Present || r.IsRetired(key) }

// Complete returns a stated list with the present key, and without the retired ones.
func (r Recipients) Complete(stated []string) []string {
	all := slices.DeleteFunc(slices.Clone(stated), r.IsRetired)
	if r.Present != "" && !slices.Contains(all, r.Present) {
		all = append(all, r.Present)
	}
	return all
}
