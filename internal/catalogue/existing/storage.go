package existing

import (
	"errors"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

var storageClosed = check{
	id: "storage-closed",
	verify: func(r *run) {
		r.configured(func(s *Server) {
			source := s.String() + " storage"
			switch kind, dir := s.Storage(); {
			case dir != "":
				r.closed(dir)
			case kind == "inmem":
				r.fail(source, "kept on a disk", "inmem: lost at each restart", "# use integrated storage: storage \"raft\" { … }")
			case kind == "" || kind == "raft" || kind == "file" || kind == "pebbledb":
				r.unknown(source, "a directory that is closed to other accounts", errors.New("the configuration has no path for it"))
			default:
				r.notApplicable(source, kind+": restrict the access there")
			}
		})
	},
}

var ownPartition = check{
	id: "storage-own-partition",
	verify: func(r *run) {
		mounts, err := r.Mounts()
		if err != nil {
			r.unknown("/proc/1/mountinfo", "readable", err)
			return
		}
		r.configured(func(s *Server) {
			_, dir := s.Storage()
			if dir == "" {
				r.notApplicable(s.String()+" storage", "not on this host")
				return
			}
			m := mountOf(mounts, dir)
			r.hold(m.Point != "/", dir, "on a partition of its own", "on "+m.Source+", mounted on "+m.Point,
				"# stop the server, copy "+quote(dir)+" to a new file system, and mount that there by /etc/fstab")
		})
	},
}

// mountOf finds the mount that a path is on.
func mountOf(mounts []host.Mount, p string) host.Mount {
	var best host.Mount
	for _, m := range mounts {
		if _, ok := below(p, m.Point); ok && len(m.Point) >= len(best.Point) {
			best = m
		}
	}
	return best
}
