package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/rehearse"
)

// rehearseShares are the flags that give a rehearsal encrypted shares.
type rehearseShares struct {
	file, directory string
	identities      []string
}

func (f *rehearseShares) register(c *cobra.Command) {
	c.Flags().StringVar(&f.file, "share", "", "use the encrypted share in `FILE`")
	c.Flags().StringVar(&f.directory, "share-dir", "", "use the encrypted shares in `DIR` that the backup requires")
	c.Flags().StringArrayVar(&f.identities, "share-identity", nil,
		"decrypt shares with the age or SSH key in `FILE`; repeatable; the default is $"+holder.IdentityVariable+", or your key in ~/.ssh")
}

func (f *rehearseShares) given() bool { return f.file != "" || f.directory != "" }

// read decrypts nothing yet. The caller closes the result.
func (f *rehearseShares) read(c *cobra.Command) (all rehearse.Envelopes, err error) {
	if f.directory != "" {
		all.List, err = keyshares.Folder(f.directory).List()
		if err != nil || len(all.List) == 0 {
			return all, errors.Join(fmt.Errorf("--share-dir: cannot read shares from %s", f.directory), err)
		}
	}
	if f.file != "" {
		content, err := holder.ReadFile(f.file)
		if err != nil {
			return all, fmt.Errorf("--share: %w", err)
		}
		e, err := keyshares.ParseEnvelope(content)
		if err != nil {
			return all, fmt.Errorf("--share: %w", err)
		}
		all.List = append(all.List, e)
	}
	files := f.identities
	if len(files) == 0 {
		files = []string{os.Getenv(holder.IdentityVariable)}
	}
	say := sayTo(c.ErrOrStderr())
	for _, file := range files {
		identity := holder.NewIdentity(file, terminalUI(c.Context(), say))
		if _, err := identity.Keys(); err != nil {
			return all, fmt.Errorf("--share-identity: %w", err)
		}
		all.Holders = append(all.Holders, holder.Offline("", identity, say))
	}
	return all, nil
}
