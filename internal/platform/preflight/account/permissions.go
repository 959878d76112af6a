package account

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Permissions lists the permissions for each type of resource. The type of a data source begins with "data.".
type Permissions map[string][]string

// Prefixed returns each of the space-separated names with a prefix.
func Prefixed(prefix, names string) []string {
	var all []string
	for name := range strings.FieldsSeq(names) {
		all = append(all, prefix+name)
	}
	return all
}

// Except returns the sorted permissions of all types but the given ones.
func (p Permissions) Except(types ...string) []string {
	all := map[string]bool{}
	for kind, permissions := range p {
		if slices.Contains(types, kind) {
			continue
		}
		for _, permission := range permissions {
			all[permission] = true
		}
	}
	return slices.Sorted(maps.Keys(all))
}

// With returns the permissions and some that belong to no type.
func (p Permissions) With(further []string) Permissions {
	all := maps.Clone(p)
	all[""] = further
	return all
}

// Missing returns the wanted elements that are not present.
func Missing(wanted, present []string) []string {
	return slices.DeleteFunc(slices.Clone(wanted), func(w string) bool { return slices.Contains(present, w) })
}

// Granted records whether the login has all wanted permissions on a resource.
func (s *Session) Granted(check, resource string, wanted, granted []string) {
	if missing := Missing(wanted, granted); len(missing) > 0 {
		s.Fail(check, fmt.Errorf("the login lacks %s", strings.Join(missing, ", ")), "have these permissions granted on "+resource)
		return
	}
	s.Pass(check, "the login has all %d on %s", len(wanted), resource)
}
