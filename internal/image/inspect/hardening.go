package inspect

import (
	"context"
	"errors"
	"io/fs"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
)

// hardening verifies the tree against its own baseline, as hostcheck does at the end of a bake.
func (in *inspector) hardening(ctx context.Context) {
	b, sum, err := in.baseline()
	if errors.Is(err, fs.ErrNotExist) {
		v := Unknown
		if in.ours {
			v = Fail
		}
		in.add("baseline", v, in.root.name, "no %s in the root, so its hardening cannot be verified", baseline.Path)
		return
	}
	if err != nil {
		in.add("baseline", Unknown, in.root.name, "%s: %s", baseline.Path, hints.Render(err)).Hint = "inspect the image with the imagebuild of the version that baked it"
		return
	}
	in.add("baseline", Pass, in.root.name, "%s on %s, %d controls, SHA-256 %s", b.Profile.Server, b.Profile.Platform, len(b.Controls), sum)
	in.baselineSignature()
	r := check.Run(ctx, b, sum, treeHost{fs: in.tree}, control.StageImage, check.Options{Timeout: time.Minute})
	h := &Hardening{Baseline: sum, Profile: b.Profile.Server + "/" + b.Profile.Platform, Verdict: string(r.Verdict), Controls: map[string]int{}}
	h.Plugins, _ = plugins.Of(b.Profile.Parameters) // the control that contains the same list has been validated
	for _, c := range r.Controls {
		h.Controls[c.Outcome.String()]++
		if c.Outcome != control.Fail && c.Outcome != control.Unknown {
			continue
		}
		for _, o := range c.Observations {
			if o.Outcome != c.Outcome {
				continue
			}
			got := o.Got
			if o.Err != nil {
				got = hints.Render(o.Err)
			}
			h.Failed = append(h.Failed, Finding{c.Control.ID, string(c.Control.Severity), c.Outcome.String(), o.Source, o.Want, got})
		}
	}
	in.Hardening = h
	verdict := map[check.Verdict]Verdict{check.Pass: Pass, check.Fail: Fail, check.Unknown: Unknown}[r.Verdict]
	var ids []string
	for _, f := range h.Failed {
		if f.Severity == string(control.Must) && (len(ids) == 0 || ids[len(ids)-1] != f.Control) {
			ids = append(ids, f.Control)
		}
	}
	if verdict == Pass {
		in.add("hardening", Pass, in.root.name, "the root conforms to its baseline (stage image)")
		return
	}
	in.add("hardening", verdict, in.root.name, "the root does not conform to its baseline: %s", strings.Join(ids, ", "))
}

// baseline reads the baseline in the root.
func (in *inspector) baseline() (*baseline.Baseline, string, error) {
	content, err := in.readFile(strings.TrimPrefix(baseline.Path, "/"))
	if err != nil {
		return nil, "", err
	}
	return baseline.DecodeBytes(content)
}

// baselineSignature verifies the baseline with the signature and the public key beside it, as hostcheck does at each start. That proves who
// signed it only to readers who know the key's fingerprint from elsewhere.
func (in *inspector) baselineSignature() {
	signed, errSigned := in.readFile(strings.TrimPrefix(baseline.SignaturePath, "/"))
	key, errKey := in.readFile(strings.TrimPrefix(baseline.KeyPath, "/"))
	if errors.Is(errSigned, fs.ErrNotExist) && errors.Is(errKey, fs.ErrNotExist) {
		in.add("baseline-signature", Absent, in.root.name, "the baseline is not signed; only the root hash protects it")
		return
	}
	content, err := in.readFile(strings.TrimPrefix(baseline.Path, "/"))
	if err := errors.Join(errSigned, errKey, err); err != nil {
		in.add("baseline-signature", Fail, in.root.name, "the signature and its key must both be there: %w", err)
		return
	}
	fingerprint, err := baseline.VerifySignature(content, signed, key)
	if err != nil {
		in.add("baseline-signature", Fail, in.root.name, "%w", err)
		return
	}
	in.add("baseline-signature", Pass, in.root.name, "signed by the key in the root, %s", fingerprint)
}
