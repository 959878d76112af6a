package resource

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
)

// UserLockout requires that the tuning of auth methods does not disable or weaken user lockout. Without tuning the server's configuration
// applies, which vault_config checks.
type UserLockout struct {
	Types    []string `yaml:"types" json:"types"`       // the auth methods to check: approle, ldap or userpass
	Attempts int64    `yaml:"attempts" json:"attempts"` // the highest allowed lockout threshold
	Seconds  int64    `yaml:"seconds" json:"seconds"`   // the shortest allowed lockout duration
}

// Key implements control.Resource.
func (u *UserLockout) Key() control.Key {
	return control.Key{Kind: "user_lockout", Name: strings.Join(u.Types, "-")}
}

// Validate implements control.Resource.
func (u *UserLockout) Validate() error {
	var r require
	r.that(len(u.Types) > 0, "types is empty")
	for _, name := range u.Types {
		r.that(slugName().MatchString(name), "type %q is not a slug", name)
	}
	r.that(u.Attempts > 0 && u.Seconds > 0, "attempts and seconds must be above 0")
	return r.err()
}

// Render adds nothing: auth methods are tuned through the API.
func (u *UserLockout) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

// Verify implements control.Resource.
func (u *UserLockout) Verify(ctx context.Context, h host.Host, stage control.Stage) []control.Observation {
	if stage < control.StageMember {
		return nil
	}
	o := effective(u.Key())
	const source = "/v1/sys/auth"
	want := fmt.Sprintf("locked out for at least %d s after at most %d attempts", u.Seconds, u.Attempts)
	methods, err := h.AuthMethods(ctx)
	if err != nil {
		o.apiError(source, want, err)
		return o.out
	}
	found := false
	for _, m := range methods {
		if !slices.Contains(u.Types, m.Type) {
			continue
		}
		found = true
		got, ok := "not tuned: the server's configuration applies", true
		switch l := m.Lockout; {
		case l == nil:
		case l.Disabled:
			got, ok = "disabled", false
		default: // 0 means not tuned
			got = fmt.Sprintf("%d s after %d attempts (0: the server's configuration applies)", l.Seconds, l.Attempts)
			ok = l.Attempts <= u.Attempts && (l.Seconds == 0 || l.Seconds >= u.Seconds)
		}
		o.check(source+" "+m.Path, want, got, ok)
	}
	if !found {
		o.moot(source, want, "no auth method of type "+strings.Join(u.Types, ", "))
	}
	return o.out
}
