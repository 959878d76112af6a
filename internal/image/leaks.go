package image

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image/leaks"
)

// leakCache is the cache file with the digests of files in which earlier bakes found no secrets.
const leakCache = "leaks"

const allowHint = "to keep a finding in the image, allow it with an allow_leak block: path, kind and reason (see imagebuild help leaked-secrets)"

// mostLeaks limits the findings in an error.
const mostLeaks = 20

// LeakGate scans the finished tree for secrets and leftovers of the build machine, and fails the bake if there are any.
func (a *Assembly) LeakGate(ctx context.Context) error {
	return a.step(ctx, stepLeakGate, stepFinalize, func(ctx context.Context) error {
		if a.scan.started() {
			return a.scan.wait(ctx)
		}
		return a.findLeaks(ctx)
	})
}

// startScan starts the scan that LeakGate will wait for. The steps after RootFilesystem leave a processor idle.
func (a *Assembly) startScan(ctx context.Context) {
	if a.gate == gatePending {
		a.scan.start(ctx, a.findLeaks)
	}
}

func (a *Assembly) findLeaks(ctx context.Context) error {
	cache, err := leaks.OpenCache(a.cache.path(leakCache))
	if err != nil {
		return err
	}
	report, err := a.scanTree(ctx, &leaks.Scanner{Cache: cache})
	if len(report.Findings) > 0 {
		err = errors.Join(leakError(report.Findings), err)
	}
	if err != nil {
		return hints.With(err, allowHint)
	}
	a.log.DebugContext(ctx, "no leaks", "files", report.Files, "mib", report.Bytes>>20, "cached_mib", report.Cached>>20)
	return cache.Save()
}

// scanTree reads the tree as a tar, because an ordinary user cannot open all of its files from outside the sandbox.
func (a *Assembly) scanTree(ctx context.Context, s *leaks.Scanner) (leaks.Report, error) {
	pack := a.box.command(ctx, "tar", "--create", "--directory="+a.box.path(treeDir), "--numeric-owner", "--sort=name", "--hard-dereference", "--file=-", ".")
	r, w, err := os.Pipe() // tar writes to it directly, where io.Pipe would copy each byte twice more
	if err != nil {
		return leaks.Report{}, fmt.Errorf("cannot scan for leaks: %w", err)
	}
	pack.Stdout = w
	packed := make(chan error, 1)
	go func() {
		err := a.box.run(pack)
		w.Close()
		packed <- err
	}()
	report, err := s.Tar(ctx, r, a.spec.AllowedLeaks)
	r.Close() // ends tar if the scan has stopped early
	if err := errors.Join(err, <-packed); err != nil {
		return report, fmt.Errorf("cannot scan for leaks: %w", err)
	}
	return report, nil
}

// leakError lists findings, never the secrets themselves.
func leakError(findings []leaks.Finding) error {
	var text strings.Builder
	fmt.Fprintf(&text, "found %d leaked secrets or leftovers of the build machine:", len(findings))
	for i, f := range findings {
		if i == mostLeaks {
			fmt.Fprintf(&text, "\n  and %d more", len(findings)-i)
			break
		}
		fmt.Fprintf(&text, "\n  %s\n    %s", f, f.Fix)
	}
	return errors.New(text.String())
}
