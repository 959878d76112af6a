package image

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
)

// diskDigests are those of the raw disk. SHA-256 can neither skip its gigabytes of zeros nor use several processors, so
// both come from one pass, beside the remaining steps.
type diskDigests struct {
	content diskDigest // of the part that an installer writes
	whole   diskDigest
}

type diskDigest struct {
	background
	sum string
}

func (d *diskDigest) get(ctx context.Context) (string, error) {
	if err := d.wait(ctx); err != nil {
		return "", err
	}
	return d.sum, nil
}

// startHashing starts to compute the digests that the formats need.
func (a *Assembly) startHashing(ctx context.Context) {
	has := func(format string) bool { return slices.Contains(a.spec.Formats, format) }
	installs := has(FormatISO) || has(FormatNetboot) && a.spec.Netboot.InstallDisk != ""
	if !installs && !has(FormatRaw) {
		return
	}
	hash := sha256.New()
	extend := func(ctx context.Context, d *diskDigest, from, to int64) error {
		f, err := a.box.files.Open(diskName(FormatRaw))
		if err != nil {
			return err
		}
		defer f.Close()
		err = writeSparse(ctx, hash, f, from, to)
		d.sum = hex.EncodeToString(hash.Sum(nil))
		return err
	}
	d := &a.digests
	d.content.start(ctx, func(ctx context.Context) error { return extend(ctx, &d.content, 0, a.disk.content) })
	if !has(FormatRaw) {
		return
	}
	d.whole.start(ctx, func(ctx context.Context) error {
		if err := d.content.wait(ctx); err != nil {
			return err
		}
		return extend(ctx, &d.whole, a.disk.content, a.disk.size)
	})
}

func (d *diskDigests) stop() {
	d.whole.stop()
	d.content.stop()
}
