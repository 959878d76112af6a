package unmanaged

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

var restarted = check{
	id: "updates-active",
	verify: func(r *run) {
		r.running(func(s *Server) {
			r.checkProgram(s)
			r.checkSettings(s)
		})
		const source, want = "/run/reboot-required, /boot", "no update that waits for a reboot"
		const fix = "# reboot, while the server is a standby node"
		if r.exists("/run/reboot-required") || r.exists("/run/needs_restarting") {
			r.fail(source, want, "the kernel or a library was updated", fix)
			return
		}
		// Most distributions write no such file.
		kernels := slices.DeleteFunc(r.filesIn("", "/boot"), func(f string) bool { return !strings.HasPrefix(f, "/boot/vmlinuz-") })
		var newer []string
		if len(kernels) > 0 {
			first, err := r.Process(1)
			if err == nil {
				newer, err = r.writtenAfter(first.Started, kernels)
			}
			if err != nil {
				r.unknown(source, want, err)
				return
			}
		}
		r.hold(len(newer) == 0, source, want, list(newer, "none"), fix)
	},
}

// checkProgram checks that a restart would run the same program: that it was not replaced, and that no link or unit
// leads to another one now.
func (r *run) checkProgram(s *Server) {
	source, want := fmt.Sprintf("/proc/%d/exe", s.PID), "the program on disk"
	exe, err := r.Executable(s.PID)
	if err != nil {
		r.unknown(source, want, err)
		return
	}
	if exe.Deleted || !exe.OnDisk && s.files == nil {
		r.fail(source, want, "a program that was replaced", s.restart())
		return
	}
	names := []string{r.startedAs(s), s.next}
	if current := s.currentInSnap(); current != "" { // Its command is a link to snapd's launcher.
		if now := r.realPath(current); now != r.realPath(exe.Path) && r.exists(current) {
			r.fail(source, want, fmt.Sprintf("%s, but %s now leads to %s", exe.Path, current, now), s.restart())
			return
		}
		names = nil
	}
	for _, name := range names {
		if s.files != nil || !strings.HasPrefix(name, "/") || r.realPath(name) == exe.Path {
			continue
		}
		script := launchReader{Host: r.Host}.text(name)
		info, _ := r.Stat(name)
		// A wrapper names the program. Its age is checked with the settings.
		if wrapper := info.Size > 0 && info.Size <= mostScriptBytes; wrapper &&
			(strings.Contains(script, exe.Path) || s.next == "" || s.next == r.startedAs(s)) {
			continue
		}
		r.fail(source, want, fmt.Sprintf("%s, but %s now leads to %s", exe.Path, name, r.realPath(name)), s.restart())
		return
	}
	r.pass(source, want, exe.Path)
}

// checkSettings checks that the server was started after the last change to its configuration, its scripts and its
// unit. The other checks read these files, so they describe the running server only then.
func (r *run) checkSettings(s *Server) {
	source, want := s.String()+", settings", "no file that was changed after its start"
	files := slices.Concat(s.configFiles(), r.programs(s))
	if s.Unit != "" {
		u, err := r.Unit(r.ctx, s.Unit)
		if err != nil {
			r.unknown(s.Unit, "readable", err)
			return
		}
		definition := strings.Fields(u.Properties["FragmentPath"] + " " + u.Properties["DropInPaths"])
		files = slices.Concat(files, definition, environmentFiles(r.Host, u))
	}
	newer, err := r.writtenAfter(s.Process.Started, unique(files))
	if err != nil {
		r.unknown(source, want, err)
		return
	}
	r.hold(len(newer) == 0, source, want, list(newer, "none"), s.restart())
}

// writtenAfter lists the files that were written after a process began.
func (r *run) writtenAfter(started time.Time, files []string) ([]string, error) {
	var out []string
	for _, file := range files {
		m, err := r.Metadata(file)
		switch {
		case isAbsent(err):
		case err != nil:
			return nil, err
		case started.IsZero() && !m.Written.IsZero():
			return nil, errors.New("the start time of the process cannot be read")
		case m.Written.After(started):
			out = append(out, file)
		}
	}
	return out, nil
}
