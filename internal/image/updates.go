package image

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/safeurl"
	"github.com/strongroom/strongroom/internal/image/lock"
)

// updates returns the archives with updates that a mirror has besides the suite: mirrors lay them out in different ways.
func (a *apt) updates(ctx context.Context, s Spec) ([]archive, error) {
	if s.Mirror == "" || s.Snapshot != "" {
		return nil, nil // archives knows them
	}
	main := archives(s)[0]
	suite := main.suites[0]
	wanted := []archive{{name: mainArchive, root: main.root, suites: []string{suite + "-updates"}, option: lenient}}
	if s.SecurityMirror == "" {
		for _, root := range securityRoots(main.root) {
			wanted = append(wanted, securityOf(root, suite))
		}
	}
	var found []archive
	existing, fault, err := a.existing(ctx, wanted)
	for _, e := range existing {
		if !slices.ContainsFunc(found, func(f archive) bool { return f.name == e.name }) {
			found = append(found, e)
		}
	}
	if s.SecurityMirror == "" && fault != "" && !slices.ContainsFunc(found, func(f archive) bool { return f.name == securityArchive }) {
		return nil, hints.With(fmt.Errorf("cannot look for security updates: %s", fault), securityHint)
	}
	return found, err
}

const securityHint = "try again, or set security_mirror to the URL of an archive with security updates, or to \"" + NoSecurityMirror + "\""

// securityRoots returns the URLs at which the security updates of a mirror may be, the likeliest first.
func securityRoots(root string) []string {
	u, err := url.Parse(root)
	if err != nil {
		return nil
	}
	roots := []string{root} // in the same archive: a merged repository
	elements := strings.Split(u.Path, "/")
	for i, e := range slices.Backward(elements) {
		// debian-security beside debian, on Debian's mirrors, Nexus and Artifactory, also as debian-remote, and on snapshot.debian.org before a timestamp.
		rest, ok := strings.CutPrefix(e, mainArchive)
		if !ok || strings.HasPrefix(rest, "-security") {
			continue
		}
		elements[i] = securityArchive + rest
		beside := *u
		beside.Path = strings.Join(elements, "/")
		roots = append(roots, beside.String())
		// apt-mirror and apt-cacher-ng have the host of an archive as a directory.
		if i > 0 && strings.HasSuffix(elements[i-1], ".debian.org") {
			elements[i-1] = "security.debian.org"
			beside.Path = strings.Join(elements, "/")
			roots = append(roots, beside.String())
		}
		break
	}
	if strings.HasSuffix(u.Hostname(), ".debian.org") { // a public mirror in some country
		roots = append(roots, "http://security.debian.org/debian-security")
	}
	return roots
}

// existing returns the archives that have their suite, and the fault of a server that should have told.
func (a *apt) existing(ctx context.Context, wanted []archive) (found []archive, fault string, err error) {
	const dir = "releases"
	if err := a.box.files.MkdirAll(path.Join(a.dir, dir), 0o755); err != nil {
		return nil, "", err
	}
	release := func(i int, name string) string { return path.Join(a.dir, dir, fmt.Sprintf("%d-%s", i, name)) }
	argv := []string{"/usr/lib/apt/apt-helper", "download-file"}
	for i, w := range wanted {
		for _, name := range []string{"InRelease", "Release"} {
			argv = append(argv, w.root+"/dists/"+w.suites[0]+"/"+name, a.box.path(release(i, name)))
		}
	}
	_, err = a.output(ctx, argv...)
	if ctx.Err() != nil {
		return nil, "", ctx.Err()
	}
	for i, w := range wanted {
		if a.isRelease(release(i, "InRelease")) || a.isRelease(release(i, "Release")) {
			found = append(found, w)
		}
	}
	if tool, ok := errors.AsType[*toolError](err); ok {
		return found, serverFault(tool.Output, wanted[0].root), nil
	}
	return found, "", err
}

// isRelease reports whether a downloaded file is a Release file, and not the page of a server that answers every request.
func (a *apt) isRelease(name string) bool {
	f, err := a.box.files.Open(name)
	if err != nil {
		return false
	}
	defer f.Close()
	_, err = readRelease(f)
	return err == nil
}

var (
	failedFetch = regexp.MustCompile(`Failed to fetch (\S+)\s+([^;]*)`)
	notThere    = regexp.MustCompile(`^(4\d\d\s|File not found)`)
)

// serverFault returns the failed request if the server of the mirror did not say whether it has a file, so that updates are not left out because of a
// passing fault. Without a file servers answer 404, some 401 or 403.
func serverFault(output, mirror string) string {
	host := func(address string) string {
		u, err := url.Parse(address)
		if err != nil {
			return ""
		}
		return u.Host
	}
	for _, m := range failedFetch.FindAllStringSubmatch(output, -1) {
		if host(m[1]) == host(mirror) && !notThere.MatchString(m[2]) {
			return m[1] + ": " + strings.TrimSpace(m[2])
		}
	}
	return ""
}

// ArchiveWarnings returns what is wrong with the archives that a lock was resolved from. Expired ones count only for one that was resolved now.
func ArchiveWarnings(f lock.File, s Spec, resolved bool, now time.Time) []string {
	var out []string
	suite := distributions[f.Distribution].suite + "-security"
	switch {
	case f.HasSecurityUpdates():
	case s.SecurityMirror == NoSecurityMirror:
		out = append(out, fmt.Sprintf("NO ARCHIVE WITH SECURITY UPDATES is used: security_mirror is %q", NoSecurityMirror))
	case resolved:
		out = append(out, hints.Text(fmt.Sprintf("the image has NO SECURITY UPDATES: %s has no %s", safeurl.Value(s.Mirror), suite),
			fmt.Sprintf("set security_mirror to the URL of an archive that has it, or to %q", NoSecurityMirror)))
	default:
		out = append(out, hints.Text("the image has NO SECURITY UPDATES: the lock file was made without them", updateCommand(s)))
	}
	for _, a := range f.Archives {
		if resolved && !a.ValidUntil.IsZero() && a.ValidUntil.Before(now) {
			out = append(out, fmt.Sprintf("the mirror is out of date: %s was updated on %s and valid until %s", a.Suite, a.Updated.Format(time.DateOnly), a.ValidUntil.Format(time.DateOnly)))
		}
	}
	return append(out, microcodeWarning(f, s, resolved)...)
}

// updateCommand returns the command that resolves the packages of a spec's lock file again.
func updateCommand(s Spec) string {
	return strings.Join(slices.Concat([]string{"imagebuild lock --update"}, mirrorFlag(s), []string{s.LockFile}), " ")
}
