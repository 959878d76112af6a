package baseline

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// staticFile is a file that is copied to nodes unchanged.
type staticFile struct {
	source  string // path in the embedded files
	path    string // path on the host
	content []byte
}

// dataWords are the names of directories for encrypted and unencrypted data partitions.
var dataWords = []string{"encrypted", "clear"}

func dataWord(p control.Profile) string {
	if p.Parameters[DataEncryption] == "tpm" {
		return dataWords[0]
	}
	return dataWords[1]
}

// shipWord is the name of directories for profiles with log shipping.
const shipWord = "ships"

// LogShipping is the parameter for log shipping: JournalUpload or "none".
const (
	LogShipping   = "log_shipping"
	JournalUpload = "journal-upload"
)

// DataEncryption is the parameter for the encryption of the data partitions: "tpm" or "none".
const DataEncryption = "data_encryption"

// slotsWord is the name of directories for profiles with two slots.
const slotsWord = "slots"

// Slots is the parameter for the number of roots that the disk has room for: TwoSlots or "1".
const (
	Slots    = "slots"
	TwoSlots = "2"
)

// remembersWord is the name of directories for profiles with [SelfUnseal].
const remembersWord = "remembers"

// SelfUnseal is the parameter that lets a node's TPM remember key shares: "tpm" or "none".
const SelfUnseal = "self_unseal"

// readStatic returns the files for a profile. The path of a file is that on the host, except for leading directories with the name of a server, a
// platform, a layout, a family of distributions, or one of dataWords, shipWord, slotsWord and remembersWord:
// these restrict files to matching profiles. Symbolic links cannot be
// embedded, so a file X.symlink contains the target of the link X.
func readStatic(units fs.FS, p control.Profile) ([]staticFile, error) {
	if units == nil {
		return nil, nil
	}
	d, err := distribution.Find(p.Layout, p.Distribution)
	if err != nil {
		return nil, err
	}
	selectors := slices.Concat(Servers, Platforms, Layouts, distribution.Families, dataWords, []string{shipWord, slotsWord, remembersWord})
	ours := []string{p.Server, p.Platform, p.Layout, string(d.Family), dataWord(p)}
	if p.Parameters[LogShipping] == JournalUpload {
		ours = append(ours, shipWord)
	}
	if p.Parameters[Slots] == TwoSlots {
		ours = append(ours, slotsWord)
	}
	if p.Parameters[SelfUnseal] == "tpm" {
		ours = append(ours, remembersWord)
	}
	var out []staticFile
	err = fs.WalkDir(units, ".", func(p string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || strings.HasSuffix(p, ".go") {
			return err
		}
		onHost := p
		for {
			first, rest, _ := strings.Cut(onHost, "/")
			if !slices.Contains(selectors, first) {
				break
			}
			if !slices.Contains(ours, first) {
				return nil
			}
			onHost = rest
		}
		content, err := fs.ReadFile(units, p)
		out = append(out, staticFile{p, "/" + onHost, content})
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read unit files: %w", err)
	}
	return out, nil
}

// Overlay renders the files of all controls, the unit files and the baseline itself. It does not include binaries.
func (b *Baseline) Overlay() (*overlay.Tree, error) {
	tree, err := b.render()
	if err != nil {
		return nil, err
	}
	j, err := b.JSON()
	if err != nil {
		return nil, err
	}
	if len(j) > host.MaxFile {
		return nil, b.tooLarge(len(j))
	}
	return tree, tree.Add("baseline", overlay.File(Path, string(j)))
}

// render returns the files of all controls and the unit files.
func (b *Baseline) render() (*overlay.Tree, error) {
	tree := &overlay.Tree{}
	var errs []error
	var copies []staticFile
	for _, f := range b.static {
		if strings.HasSuffix(f.path, ".copy") {
			copies = append(copies, f)
			continue
		}
		fragment := overlay.File(f.path, string(f.content))
		if link, ok := strings.CutSuffix(f.path, ".symlink"); ok {
			fragment = overlay.Symlink(link, strings.TrimSpace(string(f.content)))
		}
		errs = append(errs, tree.Add("systemd/"+f.source, fragment))
	}
	for _, c := range b.Controls {
		for _, r := range c.Resources {
			fragments, err := r.Render(b.Profile)
			if err != nil {
				errs = append(errs, fmt.Errorf("control %s: render %s: %w", c.ID, r.Key(), err))
			}
			for _, f := range fragments {
				errs = append(errs, tree.Add(c.ID, f))
			}
		}
	}
	for _, f := range copies {
		errs = append(errs, copyDirectory(tree, f))
	}
	return tree, errors.Join(errs...)
}

// copyDirectory adds the directory X for a file X.copy, which contains the name of the directory beside it to copy. A
// link would not do for drop-ins, because systemd 252 ignores it.
func copyDirectory(tree *overlay.Tree, f staticFile) error {
	from := path.Join(path.Dir(f.path), strings.TrimSpace(string(f.content))) + "/"
	var errs []error
	for _, fragment := range tree.Fragments() {
		if name, ok := strings.CutPrefix(fragment.Path, from); ok {
			fragment.Path = path.Join(strings.TrimSuffix(f.path, ".copy"), name)
			errs = append(errs, tree.Add("systemd/"+f.source, fragment))
		}
	}
	return errors.Join(errs...)
}
