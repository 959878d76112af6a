package config

import (
	"maps"
	"slices"
	"strings"
)

// IsFile reports whether a server reads a file of this name in its configuration directory.
func IsFile(name string) bool {
	return (strings.HasSuffix(name, ".hcl") || strings.HasSuffix(name, ".json")) && !strings.HasPrefix(name, ".#")
}

// trueInOne are the booleans that are true if one of several files says so.
var trueInOne = map[string]bool{
	"allow_audit_log_prefixing": true, "disable_cache": true, "disable_indexing": true, "disable_mlock": true, "disable_performance_standby": true,
	"disable_sealwrap": true, "disable_sentinel_trace": true, "enable_post_unseal_trace": true, "enable_response_header_hostname": true,
	"enable_response_header_raft_node_id": true, "imprecise_lease_role_tracking": true, "introspection_endpoint": true, "raw_storage_endpoint": true, "ui": true,
}

// longest are the durations of which the longest in several files counts.
var longest = map[string]bool{
	"default_lease_ttl": true, "default_max_request_duration": true, "max_lease_ttl": true, "remove_irrevocable_lease_after": true,
}

// collected are the settings and blocks of which those of all files count.
var collected = map[string]bool{
	"audit": true, "experiments": true, "initialize": true, "kms_library": true, "listener": true, "observations": true,
	"plugin": true, "seal": true, "user_lockout": true,
}

// MergeInOrder combines the settings of several -config arguments, whose order is known: a setting or a block of a
// later argument replaces the one of an earlier argument, unless the server combines them.
func MergeInOrder(arguments ...*Settings) *Settings {
	if len(arguments) == 1 {
		return arguments[0]
	}
	kept := make([]*Settings, len(arguments))
	replaced := map[string]bool{}
	for i, s := range slices.Backward(arguments) {
		kept[i] = s.only(func(top string) bool { return !replaced[top] })
		for name, values := range s.byName {
			top := topOf(name)
			unset := name == top && values[len(values)-1].Text == "" && s.blocks[name] == 0
			if !unset && !collected[top] && !trueInOne[top] && !longest[top] {
				replaced[top] = true
			}
		}
	}
	return Merge(kept...)
}

// Conflicts lists the settings and blocks to which two files give different values, of which the server uses one.
func Conflicts(a, b *Settings) []string {
	var out []string
	inB := b.exclusive()
	for name, x := range a.exclusive() {
		if y, both := inB[name]; both && !maps.EqualFunc(x, y, sameValues) {
			out = append(out, name)
		}
	}
	slices.Sort(out)
	return out
}

// exclusive groups the settings by what a configuration can contain only once: a top-level setting, a block that
// replaces others as a whole, the lockout of a type of auth method, or the audit device at a path.
func (s *Settings) exclusive() map[string]map[string][]Value {
	out := map[string]map[string][]Value{}
	for name, values := range s.byName {
		parts := strings.Split(name, ".")
		group := parts[0]
		switch {
		case group == "user_lockout" || group == "audit":
			group = strings.Join(parts[:min(len(parts), len(labelSettings[group])+1)], ".")
		case group == "observations" && !strings.HasSuffix(name, "list"):
			group = name
		case collected[group]:
			continue
		}
		if out[group] == nil {
			out[group] = map[string][]Value{}
		}
		out[group][name] = values
	}
	return out
}

func sameValues(a, b []Value) bool {
	return slices.EqualFunc(a, b, func(x, y Value) bool { return x.Ignored == y.Ignored && Same(x.Text, y.Text) })
}

func topOf(name string) string {
	top, _, _ := strings.Cut(name, ".")
	return top
}

// only returns the settings and blocks whose top-level names are wanted.
func (s *Settings) only(wanted func(top string) bool) *Settings {
	out := &Settings{byName: maps.Clone(s.byName), blocks: maps.Clone(s.blocks), holders: maps.Clone(s.holders)}
	maps.DeleteFunc(out.byName, func(name string, _ []Value) bool { return !wanted(topOf(name)) })
	for _, numbers := range []map[string]int{out.blocks, out.holders} {
		maps.DeleteFunc(numbers, func(name string, _ int) bool { return !wanted(topOf(name)) })
	}
	out.Blocks = slices.DeleteFunc(slices.Clone(s.Blocks), func(b *Block) bool { return !wanted(b.Kind) })
	return out
}

// Merge combines the settings of files whose order is unknown. Comments and Twice belong to one file.
func Merge(files ...*Settings) *Settings {
	if len(files) == 1 {
		return files[0]
	}
	out := newSettings()
	for _, f := range files {
		for name, values := range f.byName {
			before, set := out.byName[name]
			switch {
			case !set || counts(name, values, before):
				out.byName[name] = values
			case !counts(name, before, values):
				out.byName[name] = slices.Concat(before, values)
			}
		}
		out.Blocks = append(out.Blocks, f.Blocks...)
		for name, n := range f.blocks {
			out.blocks[name] += n
		}
		for name, n := range f.holders {
			out.holders[name] += n
		}
	}
	return out
}

// counts reports whether the server uses the values a of a top-level setting and not the values b of another file, whatever their order.
func counts(name string, a, b []Value) bool {
	switch {
	case trueInOne[name]:
		on, ok := Bool(a[len(a)-1].Text)
		return ok && on
	case longest[name]:
		x, isX := Amount(a[len(a)-1].Text)
		y, isY := Amount(b[len(b)-1].Text)
		return isX && isY && x >= y
	}
	return false
}
