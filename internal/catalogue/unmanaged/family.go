package unmanaged

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// ancestors lists the processes above a server, from its parent upwards.
func (s *Server) ancestors(processes []host.ProcessSummary) []host.ProcessSummary {
	var line []host.ProcessSummary
	for pid := s.PID; len(line) <= len(processes); {
		i := slices.IndexFunc(processes, func(p host.ProcessSummary) bool { return p.PID == pid })
		if i < 0 {
			break
		}
		line, pid = append(line, processes[i]), processes[i].Parent
	}
	return line[min(1, len(line)):]
}

// descendants returns the ids of a server's process and of those below it, such as its plugins.
func (s *Server) descendants(processes []host.ProcessSummary) map[int]bool {
	out := map[int]bool{s.PID: s.PID != 0}
	for grown := true; grown; {
		grown = false
		for _, p := range processes {
			if out[p.Parent] && !out[p.PID] {
				out[p.PID], grown = true, true
			}
		}
	}
	return out
}

// family returns the ids of a server's process, of those above it, and of those below it.
func (s *Server) family(processes []host.ProcessSummary) map[int]bool {
	out := s.descendants(processes)
	for _, p := range s.ancestors(processes) {
		out[p.PID] = true
	}
	return out
}

// supervisors are the names of processes that start and keep other programs.
var supervisors = []string{
	"atd", "circusd", "cron", "crond", "monit", "nomad", "runsv", "s6-supervise", "supervise", "supervise-daemo", "supervisord",
}

// sharedUnit matches units that run whatever they are given. Their settings would apply to all of it.
var sharedUnit = lazy.Regexp(`^(atd|cloud-.*|crond?|google-startup-scripts|nomad|rc-local|runit|supervisord?)\.service$`)

// findStarter works out what has started a running server: a unit of its own or a supervisor, and which scripts.
func (s *Server) findStarter(ctx context.Context, h host.Host, processes []host.ProcessSummary) {
	if s.Container != "" {
		return
	}
	for _, p := range s.ancestors(processes) {
		if p.ControlGroup != s.Process.ControlGroup || p.PID == 1 && p.Name == "systemd" {
			break
		}
		if s.Supervisor == "" && slices.Contains(supervisors, p.Name) {
			s.Supervisor = p.Name
		}
		if parent, err := h.Process(p.PID); err == nil {
			s.scripts = append(s.scripts, scriptsOf(parent.Arguments)...)
		}
	}
	if s.Supervisor == "" && s.Unit != "" && !mentionsServer(s.Unit) {
		family := s.family(processes)
		shared := sharedUnit().MatchString(s.Unit) || wayOfUnit(s.Unit) != nil
		if shared || slices.ContainsFunc(processes, func(p host.ProcessSummary) bool {
			return p.ControlGroup == s.Process.ControlGroup && !family[p.PID]
		}) {
			s.Supervisor = oneLine(s.Unit)
		}
	}
	if s.Supervisor != "" {
		s.Unit = ""
	}
	if s.Unit == "" {
		for _, configured := range supervised(h) {
			s.scripts = append(s.scripts, configured.scripts...)
			if s.Supervisor == "" && len(s.Paths) > 0 && slices.Equal(configured.Paths, s.Paths) {
				s.Supervisor = configured.Supervisor
			}
		}
		return
	}
	if u, err := h.Unit(ctx, s.Unit); err == nil {
		s.main = u.Properties["MainPID"] == pidText(s.PID)
		if found, ok := launchOf(h, u); ok {
			s.scripts, s.next = append(s.scripts, found.files...), found.arguments[0]
		}
	}
}

var interpreter = lazy.Regexp(`^((ba|da|a|k|z)?sh|(python|perl|ruby)[0-9.]*)$`)

// scriptsOf returns the script that an interpreter runs, and the configuration that a supervisor was given with -c.
func scriptsOf(arguments []string) []string {
	var out []string
	if len(arguments) == 0 || !interpreter().MatchString(path.Base(arguments[0])) {
		return nil
	}
	for i := 1; i < len(arguments); i++ {
		switch word := arguments[i]; {
		case strings.HasPrefix(word, "-"):
		case len(out) == 0 && !path.IsAbs(word), strings.Contains(word, " "): // a command, as after sh -c
			return out
		case len(out) == 0, path.Base(out[0]) == "supervisord" && arguments[i-1] == "-c" && path.IsAbs(word):
			out = append(out, word)
		}
	}
	return out
}
