package unmanaged

import (
	"errors"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/access"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/vault/backends"
)

var storageClosed = check{
	id: "storage-closed",
	verify: func(r *run) {
		r.withRights(func(x *rights) {
			s := x.s
			source := s.String() + " storage"
			if dir := s.Setting("ha_storage.raft.path"); dir != "" {
				x.closed(s.OnHost(dir), access.Read|access.Write|access.Execute, nil)
			}
			switch kind, dir := s.Storage(); {
			case dir != "":
				x.closed(dir, access.Read|access.Write|access.Execute, nil)
			case strings.HasPrefix(kind, "inmem"):
				r.fail(source, "kept on a disk", "inmem: lost at each restart", "# use integrated storage: storage \"raft\" { … }")
			case kind == "" || kind == "raft" || kind == "file" || kind == "pebbledb":
				r.unknown(source, "a directory that is closed to other accounts", errors.New("the configuration has no path for it"))
			case !backends.Known("storage", kind):
				r.unknown(source, "a storage whose files are closed to other accounts", errors.New("hostcheck does not know the type "+kind))
			default:
				r.notApplicable(source, kind+": restrict the access there")
			}
		})
	},
}

var ownPartition = check{
	id: "data-partitions-own",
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
			if _, err := r.Stat(dir); err != nil {
				r.unknown(dir, "on a partition of its own", err)
				return
			}
			m := mountOf(mounts, r.realPath(dir))
			got, own := "on "+m.Source+", mounted on "+m.Point, m.FSType != "tmpfs" && m.FSType != "ramfs"
			for _, other := range append([]string{"/", "/var/log"}, r.openLogs(s)...) {
				// A bind mount has another mount point, but the same device.
				if o := mountOf(mounts, r.realPath(other)); own && (o.Point == m.Point || o.Device != "" && o.Device == m.Device) {
					got, own = got+", together with "+other, false
				}
			}
			r.hold(own, dir, "on a partition of its own", got,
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
