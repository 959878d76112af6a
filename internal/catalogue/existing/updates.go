package existing

import "fmt"

var restarted = check{
	id: "updates-active",
	verify: func(r *run) {
		r.running(func(s *Server) {
			exe, err := r.Executable(s.PID)
			source := fmt.Sprintf("/proc/%d/exe", s.PID)
			if err != nil {
				r.unknown(source, "the program on disk", err)
				return
			}
			r.hold(!exe.Deleted, source, "the program on disk", map[bool]string{true: "a program that was replaced", false: exe.Path}[exe.Deleted], s.restart())
		})
		for _, file := range []string{"/run/reboot-required", "/run/needs_restarting"} {
			if _, err := r.Stat(file); err == nil {
				r.fail(file, "absent", "the kernel or a library was updated", "# reboot, while the server is a standby node")
				return
			}
		}
		r.pass("/run/reboot-required", "absent", "absent")
	},
}
