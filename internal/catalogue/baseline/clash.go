package baseline

import (
	"errors"
	"fmt"
	"path"
	"strconv"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

var (
	// unitFile matches units and their drop-ins. One hides another if the submatches are equal.
	unitFile = lazy.Regexp(`^/(?:etc|run|lib|usr/lib|usr/local/lib)/systemd/system/((?:[^/]+\.d/)?[^/]+)$`)
	// sysusersLine matches the name and the ID in a line of sysusers.d that adds a user or a group.
	sysusersLine = lazy.Regexp(`(?m)^[ \t]*(?:u!?|g)[ \t]+(\S+)[ \t]+(\d+)`)
)

// checkClashes refuses the site's resources that would displace one of the catalogue, although their keys and paths differ.
func checkClashes(statements []statement, tree *overlay.Tree, p control.Profile) error {
	var ours, theirs []statement
	siteControls := map[string]bool{}
	for _, s := range statements {
		if s.site {
			theirs = append(theirs, s)
			siteControls[s.control] = true
		} else {
			ours = append(ours, s)
		}
	}
	ourUnitFiles := map[string]string{}
	for _, f := range tree.Fragments() {
		if name := unitFileName(f); name != "" && !siteControls[tree.Owner(f.Path)] {
			ourUnitFiles[name] = f.Path
		}
	}
	var errs []error
	for _, s := range theirs {
		clashes := []error{checkArgument(s.resource, ours)}
		files, _ := s.resource.Render(p) // The tree was rendered without an error.
		for _, f := range files {
			if other, taken := ourUnitFiles[unitFileName(f)]; taken && other != f.Path {
				clashes = append(clashes, fmt.Errorf("%s has the name of the built-in %s: rename your file", f.Path, other))
			}
			clashes = append(clashes, checkAccountIDs(f, ours))
		}
		if err := errors.Join(clashes...); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", s.place, err))
		}
	}
	return errors.Join(errs...)
}

// unitFileName returns the name by which systemd knows a unit or a drop-in. It is empty for other files, and for a mask, which is
// meant to hide one.
func unitFileName(f overlay.Fragment) string {
	m := unitFile().FindStringSubmatch(f.Path)
	if m == nil || f.Mode.IsDir() || f.Target == "/dev/null" {
		return ""
	}
	return m[1]
}

// checkAccountIDs refuses a file of sysusers.d that gives the ID of a built-in account to another name.
func checkAccountIDs(f overlay.Fragment, ours []statement) error {
	if path.Base(path.Dir(f.Path)) != "sysusers.d" {
		return nil
	}
	for _, m := range sysusersLine().FindAllStringSubmatch(string(f.Content), -1) {
		name, id := m[1], m[2]
		for _, s := range ours {
			account, isAccount := s.resource.(*resource.Account)
			if isAccount && account.UID != 0 && strconv.Itoa(account.UID) == id && account.Name != name {
				return fmt.Errorf("the ID %s belongs to the built-in account %s: give %s another ID", id, account.Name, name)
			}
		}
	}
	return nil
}

// checkArgument refuses a second value for a kernel argument.
func checkArgument(r control.Resource, ours []statement) error {
	theirs, isArgument := r.(*resource.KernelArgument)
	if !isArgument {
		return nil
	}
	for _, s := range ours {
		if key := s.resource.Key(); key.Kind == theirs.Key().Kind && theirs.Forbids(key.Name) {
			return fmt.Errorf("the built-in control %s sets the kernel argument %s: remove yours", s.control, key.Name)
		}
	}
	return nil
}
