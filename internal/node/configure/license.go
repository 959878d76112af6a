package configure

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// licensePath is the licence of Vault Enterprise, which the server reads at its start and at each reload.
func licensePath(p server.Product) string { return p.Run + "/license" }

func licenseStanzas(p server.Product, w *hclWriter, l *node.License) {
	if l == nil {
		return
	}
	w.set("license_path", licensePath(p))
	if l.Edition == "" {
		return
	}
	w.newline()
	w.block("license_entitlement", nil, func() {
		w.set("edition", l.Edition)
		if l.AddOns != "" {
			w.set("add_ons", l.AddOns)
		}
	})
}

// renewLicense replaces the licence. A failed reload restores the old one, so that the next run repeats both.
func (o Options) renewLicense(ctx context.Context, group owner, license reference.Secret, reload func(context.Context) error) error {
	path := o.path(licensePath(o.Server))
	old, err := text.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && bytes.Equal(old, license.Reveal()) {
		return nil // a node without a licence gets one at the next boot, with the setting
	}
	if err != nil {
		return err
	}
	if err := group.file(path, license.Reveal()); err != nil {
		return err
	}
	if err := reload(ctx); err != nil {
		return errors.Join(fmt.Errorf("cannot reload %s with the new licence: %w", o.Server.Name, err), group.file(path, old))
	}
	return nil
}
