package scan

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image/scan/feed"
)

// proof is the evidence that a part of a component cannot run. It is empty if there is none.
type proof struct {
	control string // that forbids the part; empty if the part was never built
	reason  string
}

func absent(format string, args ...any) proof { return proof{reason: fmt.Sprintf(format, args...)} }

// ruleOut marks a finding as not affected if there is a proof for every part that its advisories name.
func (f *Finding) ruleOut(proofs []proof) {
	if len(proofs) == 0 || slices.Contains(proofs, proof{}) {
		return
	}
	var reasons []string
	for _, p := range proofs {
		if p.control != "" && !slices.Contains(f.Controls, p.control) {
			f.Controls = append(f.Controls, p.control)
		}
		if !slices.Contains(reasons, p.reason) {
			reasons = append(reasons, p.reason)
		}
	}
	slices.Sort(f.Controls)
	f.Status = NotAffected
	f.Reason = strings.Join(reasons, " ")
}

// ruleOut marks the findings whose code the image does not contain, or cannot run.
func (s *subject) ruleOut(ctx context.Context, r *Report, cveList string) error {
	if cveList == "" && !slices.ContainsFunc(r.Findings, Finding.namesPackages) {
		return nil
	}
	tree, err := s.files(ctx)
	if err != nil {
		damaged := !errors.Is(err, errOnlySBOM) && !errors.Is(err, fs.ErrNotExist)
		if damaged && cveList != "" {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		r.notice("fewer findings are ruled out without the image's disk: %v", hints.Render(err))
	}
	r.ruleOutUnlinked(tree)
	if cveList == "" {
		return ctx.Err()
	}
	if tree == nil {
		return r.ruleOut(ctx, cveList, controls{})
	}
	checked, err := s.tree.Check(ctx)
	if err != nil {
		return fmt.Errorf("%s: %w", s.name, err)
	}
	return r.ruleOut(ctx, cveList, newControls(tree, checked))
}

// ruleOut marks the findings that the CVE List places entirely in what was not built, or in what the controls forbid.
func (r *Report) ruleOut(ctx context.Context, cveList string, c controls) error {
	wanted := map[string]bool{}
	for _, f := range r.Findings {
		wanted[f.ID] = wanted[f.ID] || f.Kind == Kernel || f.Kind == Package
	}
	locations, err := feed.ReadLocations(ctx, cveList, wanted)
	if err != nil {
		return err
	}
	k, err := readKernel(ctx, r.architecture, c)
	if err != nil {
		return fmt.Errorf("read the kernel modules of the image: %w", err)
	}
	for i := range r.Findings {
		f := &r.Findings[i]
		at := locations[f.ID]
		var proofs []proof
		for _, part := range slices.Concat(at.Files, at.Modules) {
			var p proof
			switch f.Kind {
			case Package:
				p = c.forbids(f.Component, part)
			case Kernel:
				if p, err = k.excludes(part); err != nil {
					return fmt.Errorf("read the kernel modules of the image: %w", err)
				}
			}
			proofs = append(proofs, p)
		}
		f.ruleOut(proofs)
	}
	return nil
}
