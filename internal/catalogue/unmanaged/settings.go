package unmanaged

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/serverconfig"
	"github.com/strongroom/strongroom/internal/vault/config"
	"github.com/strongroom/strongroom/internal/vault/release"
)

var oneConfiguration = check{
	id: "vault-config-single",
	verify: func(r *run) {
		r.configured(func(s *Server) {
			var conflicts []string
			for i, f := range s.Config.Files {
				if len(f.Settings.Twice) > 0 {
					r.fail(f.Path, "each setting once", strings.Join(f.Settings.Twice, ", ")+" more than once",
						"# delete all but the last of each, which is the one that counts")
				}
				for _, earlier := range s.Config.Files[:i] {
					for _, name := range config.Conflicts(earlier.Settings, f.Settings) {
						conflicts = append(conflicts, fmt.Sprintf("%s in %s and in %s", name, earlier.Path, f.Path))
					}
				}
			}
			r.hold(len(conflicts) == 0, strings.Join(s.Paths, ", "), "no setting with different values in two files",
				list(conflicts, "none"), "# keep each of these in one file only, with the value that the server should use")

			source, want := "environment of "+s.String(), "no variables or flags that replace settings of the file"
			b, err := r.backends(s)
			if err != nil {
				r.unknown(source, want, err)
				return
			}
			replaced := append(b.Replaced(), replacedByFlags(s)...)
			r.hold(len(replaced) == 0, source, want, list(replaced, "none"),
				"# write the values that the server uses now into the configuration, then remove these from where it is started")
			for _, err := range b.Unknown() {
				r.unknown(source, want, fmt.Errorf("%w, nor which variables it reads", err))
			}
		})
	},
}

// replacedByFlags lists the settings of the log to which a flag of the server gives another value.
func replacedByFlags(s *Server) []string {
	var out []string
	arguments := s.Process.Arguments
	for i, a := range arguments {
		flag, value, assigned := strings.Cut(a, "=")
		if !assigned && i+1 < len(arguments) {
			value = arguments[i+1]
		}
		name := strings.ReplaceAll(strings.TrimLeft(flag, "-"), "-", "_")
		if !strings.HasPrefix(flag, "-") || !strings.HasPrefix(name, "log_") {
			continue
		}
		if set := s.Setting(name); set != "" && !strings.EqualFold(set, value) && !config.Same(set, value) {
			out = append(out, flag+" replaces "+name)
		}
	}
	return out
}

var shortLeases = check{
	id: "vault-leases-bounded",
	verify: func(r *run) {
		r.configured(func(s *Server) {
			const want, most = "768h or less", 768 * 3600
			var values, fix []string
			for _, name := range []string{"default_lease_ttl", "max_lease_ttl"} {
				value := cmp.Or(s.Setting(name), "768h")
				values = append(values, name+" "+value)
				switch seconds, ok := config.Amount(value); {
				case !ok:
					r.unknown(name, want, fmt.Errorf("%q is not a duration", value))
					return
				case seconds > most:
					// Both are in one fix, since a server whose default exceeds its maximum does not start.
					fix = append(fix, s.set(name+` = "768h"`)...)
				}
			}
			r.hold(len(fix) == 0, "default_lease_ttl, max_lease_ttl", want, strings.Join(values, ", "), slices.Concat(
				[]string{"# first tune the mounts that need more, such as those of certificate authorities: -max-lease-ttl"},
				fix, []string{s.restart()})...)
		})
	},
}

var strictTemplates = check{
	id: "vault-templates-strict",
	verify: func(r *run) {
		r.configured(func(s *Server) {
			const name = "deny_slash_in_templated_paths"
			text, _, err := r.version(s)
			version, parsed := release.Parse(text)
			if !parsed {
				err = cmp.Or(err, errors.New("the server's version is not a release"))
			}
			values := serverconfig.Texts(s.Config.Settings.Values(name))
			set := len(values) > 0 && !slices.ContainsFunc(values, func(v string) bool { return !isTrue(v) })
			switch able, since := release.DeniesSlashes(s.Product.ID, version); {
			case err == nil && !able:
				r.fail(s.String()+", version", "a release that can deny them", text+" cannot, whatever its configuration says",
					"# upgrade to "+since+map[bool]string{true: ", and set " + name + " = true"}[s.Product.ID == "vault" && !set])
			case s.Product.ID == "vault" && !set:
				r.fail(name, "true", list(values, "not set"), slices.Concat(
					[]string{"# first check that no policy inserts a name or metadata with a slash into a path on purpose"},
					s.set(name+" = true"), []string{s.restart()})...)
			case err != nil && s.PID == 0:
				r.pending(s.String(), needsStart(s))
			case err != nil:
				r.unknown(s.String()+", version", since, err)
			case s.Product.ID == "openbao":
				r.notApplicable(name, "OpenBao denies them since 2.6, unless a policy itself allows them")
			default:
				r.pass(name, "true", "true")
			}
		})
	},
}
