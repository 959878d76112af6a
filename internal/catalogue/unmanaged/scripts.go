package unmanaged

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/access"
	"github.com/strongroom/strongroom/internal/catalogue/secrets"
	"github.com/strongroom/strongroom/internal/vault/backends"
)

// startSecretless checks the units and scripts that start and unseal a server.
func (r *run) startSecretless(s *Server, want string) {
	files := slices.Clone(s.scripts)
	for _, name := range r.unsealingUnits(s) {
		u, err := r.Unit(r.ctx, name)
		if err != nil {
			r.unknown(name, want, err)
			continue
		}
		files = append(files, r.filesOfUnit(u)...)
		if names := secretVariables(strings.Join(assignmentsOf(u.Properties["Environment"]), "\n")); len(names) > 0 {
			r.fail(name+" Environment", want, list(names, "")+", which systemctl shows to every account",
				"# move it to an EnvironmentFile that only root reads, then replace the secret")
		}
	}
	for _, file := range unique(files) {
		text, err := r.script(file)
		lines := secrets.InScript(text)
		switch {
		case err != nil:
			r.unknown(file, want, err)
		case len(lines) > 0 && (secrets.Unseals(text) || len(secretVariables(text)) == 0):
			r.fail(file, want, fmt.Sprintf("an unseal key or a token in line %d", lines[0]),
				"# unseal by hand, or with a seal such as a KMS or transit, and take keys and tokens out of "+quote(file),
				"# then replace them: operator rekey, token revoke")
		case secrets.Unseals(text):
			r.unknown(file, want, errors.New("it unseals the server: check that the keys are not stored on this host"))
		}
	}
}

// unsealingUnits lists a server's own unit, and the services that are named after unsealing.
func (r *run) unsealingUnits(s *Server) []string {
	names := []string{s.Unit}
	units, _ := r.Units(r.ctx) // A host without systemd has none.
	for _, u := range units {
		if strings.Contains(u.Name, "unseal") && path.Ext(u.Name) == ".service" {
			names = append(names, u.Name)
		}
	}
	return unique(names)
}

// script returns the content of a script or a unit, and "" for a program or a file that is gone.
func (r *run) script(file string) (string, error) {
	info, err := r.Stat(file)
	if isAbsent(err) || err == nil && (!info.Mode.IsRegular() || info.Size > mostScriptBytes) {
		return "", nil
	}
	content, err := r.ReadFile(file)
	if isAbsent(err) || slices.Contains(content, 0) {
		return "", nil
	}
	return string(content), err
}

// secretVariables names the variables for secrets of a seal or a storage to which a script gives a value.
func secretVariables(script string) []string {
	var names []string
	for line := range strings.Lines(script) {
		if m := assignment().FindStringSubmatch(line); m != nil && backends.IsSecretVariable(m[1]) {
			if value := assignedValue(m[2]); value != "" && !strings.ContainsAny(value[:1], "$`") {
				names = append(names, m[1])
			}
		}
	}
	return unique(names)
}

// scriptsClosed checks the scripts that give the server secrets in variables, as an environment file of a unit does.
func (x *rights) scriptsClosed() {
	for _, file := range unique(x.s.scripts) {
		text, err := x.script(file)
		if err != nil {
			x.unknown(file, "readable", err)
		} else if len(secretVariables(text)) > 0 {
			info, _ := x.Stat(file)
			x.closed(file, access.Read|info.Mode>>6&access.Execute, nil)
		}
	}
}
