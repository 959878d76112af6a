package image

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
)

const packageFormat = `${binary:Package}\t${Version}\t${Architecture}\t${source:Package}\t${source:Version}\n`

// listPackages records the installed packages before Finalize removes dpkg's database.
func (a *Assembly) listPackages(ctx context.Context) error {
	table, err := a.box.output(a.Command(ctx, "dpkg-query", "--show", "--showformat="+packageFormat))
	if err != nil {
		return err
	}
	if a.result.Packages, err = parsePackages(string(table)); err != nil {
		return err
	}
	for i, p := range a.result.Packages {
		a.result.Packages[i].BakeOnly = onlyForBake(p.Name, a.spec.Packages)
	}
	return nil
}

// removeBakePackages removes the files of the packages that only the bake needs. dpkg --remove would run maintainer scripts, which expect a running
// system.
func (a *Assembly) removeBakePackages(ctx context.Context) error {
	var keep, remove []string
	for _, p := range a.result.Packages {
		if p.BakeOnly {
			remove = append(remove, p.Name)
		} else {
			keep = append(keep, p.Name)
		}
	}
	kept, err := a.box.output(a.Command(ctx, append([]string{"dpkg-query", "--listfiles"}, keep...)...))
	if err != nil {
		return err
	}
	removed, err := a.box.output(a.Command(ctx, append([]string{"dpkg-query", "--listfiles"}, remove...)...))
	if err != nil {
		return err
	}
	return a.removePaths(ctx, pathsOnlyIn(string(removed), string(kept)))
}

// removePaths removes files and empty directories. Other directories stay: another package uses them too, or removedPaths has them.
func (a *Assembly) removePaths(ctx context.Context, paths []string) error {
	var stderr bytes.Buffer
	remove := a.Command(ctx, "xargs", "--null", "rm", "--force", "--dir", "--")
	remove.Stdin = strings.NewReader(strings.Join(paths, "\x00"))
	remove.Stderr = &stderr
	err := remove.Run()
	if err == nil {
		return nil
	}
	for line := range strings.Lines(stderr.String()) {
		if !strings.HasSuffix(line, ": Directory not empty\n") {
			return &toolError{Tool: "rm", Output: strings.TrimSpace(line), Err: err}
		}
	}
	if stderr.Len() == 0 {
		return &toolError{Tool: "rm", Err: err}
	}
	return nil
}

// parsePackages reads dpkg-query output in packageFormat.
func parsePackages(table string) ([]Package, error) {
	var out []Package
	for line := range strings.Lines(table) {
		f := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		if len(f) != 5 {
			return nil, fmt.Errorf("unexpected output of dpkg-query: %q, want five columns", line)
		}
		name, _, _ := strings.Cut(f[0], ":") // "libc6:amd64"
		out = append(out, Package{Name: name, Version: f[1], Architecture: f[2], Source: f[3], SourceVersion: f[4]})
	}
	slices.SortFunc(out, func(a, b Package) int { return strings.Compare(a.Name+a.Architecture, b.Name+b.Architecture) })
	return out, nil
}

// onlyForBake reports whether only the bake needs a package. Packages that the spec requests stay.
func onlyForBake(name string, requested []string) bool {
	if slices.ContainsFunc(requested, func(p string) bool { n, _, _ := strings.Cut(p, "="); return n == name }) {
		return false
	}
	return slices.Contains(bakeOnly, name)
}

// pathsOnlyIn returns the paths that are in one dpkg listing and not in another, deepest first.
func pathsOnlyIn(listing, other string) []string {
	have := map[string]bool{}
	for line := range strings.Lines(other) {
		have[strings.TrimSuffix(line, "\n")] = true
	}
	var out []string
	for line := range strings.Lines(listing) {
		p := strings.TrimSuffix(line, "\n")
		if strings.HasPrefix(p, "/") && p != "/." && !have[p] {
			out = append(out, p)
		}
	}
	slices.Sort(out)
	out = slices.Compact(out)
	slices.Reverse(out)
	return out
}
