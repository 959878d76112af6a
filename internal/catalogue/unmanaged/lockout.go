package unmanaged

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/vault/config"
	"github.com/strongroom/strongroom/internal/vault/release"
)

// The weakest lockout that still limits guessing. The servers' defaults are 5 attempts and 15 minutes.
const (
	mostAttempts  = 10
	fewestSeconds = 300
)

// lockoutTypes are the auth methods that lock users out.
var lockoutTypes = []string{"approle", "ldap", "userpass"}

var lockout = check{
	id: "api-user-lockout-effective",
	verify: func(r *run) {
		r.configured(func(s *Server) {
			source, weak := strings.Join(s.Paths, ", ")+" user_lockout", s.weakLockout()
			r.hold(len(weak) == 0, source, "on", list(weak, "on"),
				"# remove "+oneLine(list(weak, ""))+" from the configuration, then: "+s.reload())
		})
		r.running(func(s *Server) {
			r.requireValues(s, "VAULT_DISABLE_USER_LOCKOUT", "BAO_DISABLE_USER_LOCKOUT")
			name, value := s.variable("DISABLE_USER_LOCKOUT")
			if off, _ := strconv.ParseBool(value); off {
				r.fail(fmt.Sprintf("/proc/%d/environ", s.PID), "on", name+" disables it",
					"# remove "+name+" from the server's environment", s.restart())
			}
			version, _, _ := r.version(s)
			if v, ok := release.Parse(version); ok && s.Product.ID == "vault" && v.Before(release.Version{Major: 1, Minor: 13}) {
				r.fail(s.String(), "on", "Vault "+version+" has no user lockout", "# upgrade: see server-supported")
			}
		})
		tune := r.client() + " auth tune -user-lockout-disable=false -user-lockout-threshold=5 -user-lockout-duration=15m " +
			"-user-lockout-counter-reset-duration=15m PATH"
		r.api(&resource.UserLockout{Types: lockoutTypes, Attempts: mostAttempts, Seconds: fewestSeconds},
			"# for each of these auth methods: "+tune)
		methods, _ := r.AuthMethods(r.ctx) // An error has just been recorded.
		for _, m := range methods {
			if l := m.Lockout; l != nil && l.ResetSeconds > 0 && l.ResetSeconds < fewestSeconds && slices.Contains(lockoutTypes, m.Type) {
				r.fail("/v1/sys/auth "+m.Path, fmt.Sprintf("failed attempts count for at least %d s", fewestSeconds),
					fmt.Sprintf("%d s", l.ResetSeconds), "# for each of these auth methods: "+tune)
			}
		}
	},
}

// weakLockout lists the settings that disable or weaken the lockout of a type of auth method. The block for a type
// inherits from the block "all".
func (s *Server) weakLockout() []string {
	var out []string
	for _, kind := range lockoutTypes {
		for _, key := range []string{"disable_lockout", "lockout_threshold", "lockout_duration", "lockout_counter_reset"} {
			name := "user_lockout." + kind + "." + key
			if s.Setting(name) == "" {
				name = "user_lockout.all." + key
			}
			value := s.Setting(name)
			amount, isAmount := config.Amount(value)
			weak := isAmount && amount < fewestSeconds
			switch key {
			case "disable_lockout":
				weak = isTrue(value)
			case "lockout_threshold":
				weak = isAmount && amount > mostAttempts
			}
			if found := name + " = " + value; weak && !slices.Contains(out, found) {
				out = append(out, found)
			}
		}
	}
	return out
}

// requireValues reports unknown for each variable that the process has, and whose value a capture lacks.
func (r *run) requireValues(s *Server, names ...string) {
	for _, name := range names {
		if _, known := s.Process.Variables[name]; !known && slices.Contains(s.Process.Environment, name) {
			r.unknown(fmt.Sprintf("/proc/%d/environ", s.PID), "the value of "+name, host.ErrNotRecorded)
		}
	}
}
