package rack

import (
	"context"
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/sign"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/seed"
)

// installAssets is everything that installers get. It is read and checked before any machine is touched.
type installAssets struct {
	bundle      *os.Root
	manifest    netboot.Manifest
	url         *url.URL          // of the disk image, as the installer knows it
	certificate *x509.Certificate // for Secure Boot; nil: the image is not signed
	key         crypto.Signer
	seeds       map[string]reference.Secret // by the name of the machine
	tickets     map[string]string           // likewise: the fingerprints of the tickets in the seeds
	networks    map[string][]byte           // likewise; see [install.NetworkFile]
}

const bakeHint = `bake it with the format netboot, install_disk = "` + install.RackDisk + `", install_url and the ` +
	"parameter seed_keys (see imagebuild help rack-commands)"

// prepare returns the assets with the seeds of these machines. Without machines it returns nil, so that a rack which is
// installed needs neither the seed key nor the credentials.
func (r *Rack) prepare(ctx context.Context, machines []*machine) (*installAssets, error) {
	if len(machines) == 0 {
		return nil, nil
	}
	assets, err := r.openAssets(ctx, machines...)
	if err != nil {
		return nil, err
	}
	var errs []error
	for _, m := range machines {
		files, err := r.Inventory.SeedFiles(m.Machine)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		if err := m.checkFirstStart(files); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", m.Name, err))
			continue
		}
		if err := assets.addTicket(m, files); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", m.Name, err))
			continue
		}
		image, err := seed.Image(files, assets.key)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		assets.seeds[m.Name] = reference.NewSecret(image)
	}
	if err := errors.Join(errs...); err != nil {
		assets.close()
		return nil, err
	}
	return assets, nil
}

// openAssets returns the assets without seeds.
func (r *Rack) openAssets(ctx context.Context, machines ...*machine) (_ *installAssets, err error) {
	if err := r.Image.Level.Check("the image"); err != nil {
		return nil, err
	}
	assets := &installAssets{seeds: map[string]reference.Secret{}, tickets: map[string]string{}, networks: map[string][]byte{}}
	dir := r.Inventory.Image
	bundle := filepath.Join(dir, "netboot")
	if r.Bundle != nil {
		bundle, err = r.Bundle(ctx, bundle)
		if err != nil {
			return nil, err
		}
	}
	if assets.bundle, err = os.OpenRoot(bundle); err != nil {
		return nil, hints.With(fmt.Errorf("the image has no netboot bundle: %w", err), bakeHint)
	}
	defer func() {
		if err != nil {
			assets.close()
		}
	}()
	if assets.manifest, err = netboot.Verify(ctx, assets.bundle.FS()); err != nil {
		return nil, fmt.Errorf("cannot verify %s: %w", assets.bundle.Name(), err)
	}
	order, rootHash, err := install.FromCommandLine(assets.manifest.CommandLine)
	if err != nil || !order.AsksRack() || r.Image.Parameters["seed_keys"] == "" {
		return nil, hints.With(fmt.Errorf("the image %s was not baked for imagebuild rack", dir), bakeHint)
	}
	if rootHash != r.RootHash {
		return nil, hints.With(fmt.Errorf("the bundle and the manifest in %s are of different bakes", dir), "bake again")
	}
	assets.url, _ = url.Parse(order.URL) // FromCommandLine has checked it.
	if assets.key, err = sign.OpenKey(r.Inventory.SeedKey); err == nil {
		err = seed.CheckSigner(assets.key, r.Image.Parameters)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: seed_key: %w", r.Inventory.Path, err)
	}
	der, err := text.ReadFile(filepath.Join(dir, "secure-boot", "db.cer"))
	if err == nil {
		assets.certificate, err = x509.ParseCertificate(der)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cannot read the image's Secure Boot certificate: %w", err)
	}
	for _, m := range machines {
		if err := assets.addNetwork(m); err != nil {
			return nil, fmt.Errorf("%s: %w", m.Name, err)
		}
	}
	return assets, nil
}

func (a *installAssets) close() {
	if a != nil {
		a.bundle.Close()
	}
}

// program is the installer for UEFI.
func (a *installAssets) program() netboot.File { return a.manifest.File(netboot.UnifiedKernel) }
