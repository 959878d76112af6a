package unmanaged

import (
	"cmp"
	"strings"
)

var lockingDecided = check{
	id: "memory-lock-decided",
	verify: func(r *run) {
		r.configured(func(s *Server) {
			if s.Product.ID == "openbao" {
				r.moot("disable_mlock", "OpenBao does not lock memory")
				return
			}
			value := s.Setting("disable_mlock")
			source, got := strings.Join(s.Paths, ", ")+" disable_mlock", cmp.Or(value, "not set")
			kind, _ := s.Storage()
			switch {
			case isTrue(value):
				r.pass(source, "set, or locked memory", got)
			case s.PID == 0:
				r.pending(s.String(), needsStart(s))
			case locked(s.Process):
				r.pass(source, "set, or locked memory", got+", and the memory is locked")
			case kind == "raft":
				r.fail(source, "true with integrated storage", got+", and the memory is not locked", append(s.set("disable_mlock = true"), s.restart())...)
			default:
				r.fail(source, "locked memory", got+", and the memory is not locked", r.dropIn(s, "AmbientCapabilities=CAP_IPC_LOCK", "LimitMEMLOCK=infinity")...)
			}
		})
	},
}
