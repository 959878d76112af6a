package unmanaged

import (
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/vault/backends"
)

// backends returns the configuration of a server with its environment. The server's settings must be known.
func (r *run) backends(s *Server) (backends.Server, error) {
	env := backends.Environment{Names: s.Process.Environment, Values: s.Process.Variables}
	var err error
	if s.PID == 0 {
		env, err = r.unitEnvironment(s)
	}
	env.OpenBao = s.Product.ID == "openbao"
	return backends.Server{Settings: s.Config.Settings, Environment: env}, err
}

// unitEnvironment returns the variables with which systemd would start a server.
func (r *run) unitEnvironment(s *Server) (backends.Environment, error) {
	env := backends.Environment{Values: map[string]string{}}
	if s.Unit == "" {
		return env, nil
	}
	set := func(assignment string) {
		name, value, ok := strings.Cut(assignment, "=")
		if name = strings.TrimSpace(name); !ok || strings.ContainsAny(name, "#; ") {
			return
		}
		env.Names = append(env.Names, name)
		delete(env.Values, name)
		if value, ok := host.VariableValue(name, unquoted(strings.TrimSpace(value))); ok {
			env.Values[name] = value
		}
	}
	unit, err := r.Unit(r.ctx, s.Unit)
	if err != nil {
		return env, err
	}
	for _, assignment := range assignmentsOf(unit.Properties["Environment"]) {
		set(assignment)
	}
	files, err := r.environmentFiles(s)
	if err != nil {
		return env, err
	}
	for _, file := range files {
		content, err := r.ReadFile(file)
		if err != nil {
			return env, fmt.Errorf("read the environment of %s: %w", s.Unit, err)
		}
		for line := range strings.Lines(strings.ReplaceAll(string(content), "\\\n", "")) {
			set(line)
		}
	}
	return env, nil
}

// assignmentsOf splits the property Environment, whose items are joined by spaces and may contain spaces themselves. A
// new item starts at a name in upper case.
func assignmentsOf(property string) []string {
	var out []string
	for word := range strings.FieldsSeq(property) {
		if name, _, ok := strings.Cut(word, "="); len(out) == 0 || ok && name == strings.ToUpper(name) {
			out = append(out, word)
		} else {
			out[len(out)-1] += " " + word
		}
	}
	return out
}

func unquoted(text string) string {
	if n := len(text); n > 1 && text[0] == text[n-1] && (text[0] == '"' || text[0] == '\'') {
		return text[1 : n-1]
	}
	return text
}

// namedFiles lists the files that the configuration and the environment of a server name, by their paths on the host:
// those with keys or credentials, and the others that it trusts (certificates, libraries). Some are directories. The
// errors say why the lists may be incomplete, so that a check that uses them is unknown. The server's settings must be
// known.
func (r *run) namedFiles(s *Server) (private, trusted []string, unknown []error) {
	b, err := r.backends(s)
	files, unknown := b.Files()
	if err != nil {
		unknown = append(unknown, err)
	}
	for _, f := range files {
		switch p := s.OnHost(f.Path); {
		case f.Optional && !r.exists(p):
		case f.Private:
			private = append(private, p)
		default:
			trusted = append(trusted, p)
		}
	}
	return private, trusted, unknown
}
