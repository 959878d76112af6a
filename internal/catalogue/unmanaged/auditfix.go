package unmanaged

import (
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// enableDevices returns the fix that adds devices: syslog if the host has it, and a file.
func (r *run) enableDevices(s *Server, have []host.AuditDevice, missing int) []string {
	if missing <= 0 {
		return nil
	}
	if s.Container != "" { // A container has no syslog. The official images have a volume for logs.
		return []string{"# enable two devices: a file in a volume, and one with file_path=stdout, which the container's runtime logs"}
	}
	// enable uses the API, or the configuration for OpenBao, whose API does not enable devices.
	enable := func(kind, option, value string) []string {
		name := kind
		for n := 2; slices.ContainsFunc(have, func(d host.AuditDevice) bool { return d.Path == name+"/" }); n++ {
			name = fmt.Sprintf("%s-%d", kind, n)
		}
		switch {
		case s.Product.ID == "openbao" && s.Config != nil:
			return s.set(fmt.Sprintf(`audit %q %q { options { %s = %q } }`, kind, name, option, value))
		case name != kind:
			kind = "-path=" + name + " " + kind
		}
		return []string{fmt.Sprintf("%s audit enable %s %s=%s", r.client(), kind, option, value)}
	}
	var fix, syslog []string
	hasOther := missing < neededDevices
	if r.hasSyslog(s) && !slices.ContainsFunc(have, func(d host.AuditDevice) bool { return d.Type == "syslog" }) {
		syslog = enable("syslog", "tag", s.Product.ID+"-audit")
		missing--
	}
	dir, file := s.Product.Audit, s.Product.Audit+"/audit.log"
	if missing > 0 && !slices.ContainsFunc(have, func(d host.AuditDevice) bool { return d.Options["file_path"] == file }) {
		fix = enable("file", "file_path", file)
		if !r.exists(dir) {
			user, group := r.account(s)
			fix = append([]string{"install -d -o " + quote(user) + " -g " + quote(group) + " -m 700 " + dir}, fix...)
		}
		if why := r.cannotLogTo(s, dir); why != "" {
			fix = unsure(why, fix...)
		} else {
			hasOther = true
		}
		missing--
	}
	if syslog != nil && !hasOther {
		syslog = unsure("the server refuses requests that no device records, and syslog can refuse a long record. "+
			"When another device works on every node:", syslog...)
	}
	fix = append(fix, syslog...)
	if missing > 0 {
		fix = append(fix, "# enable another device: syslog, a socket, or a file on another disk")
	}
	if s.Product.ID == "openbao" {
		fix = append(fix, s.restart())
	}
	return fix
}

// cannotLogTo returns what a person has to do before a file device can use a directory, or "" if nothing. A server that
// cannot open its only audit file does not become active.
func (r *run) cannotLogTo(s *Server, dir string) string {
	if info, err := r.Stat(dir); err == nil && uint64(info.UID) != s.Process.UIDs[3] && s.Process.UIDs[3] != 0 {
		return "first let the server's account write to " + dir + ":"
	}
	if s.Unit != "" {
		if u, err := r.Unit(r.ctx, s.Unit); err == nil && u.Properties["ProtectSystem"] == "strict" &&
			!slices.Contains(strings.Fields(u.Properties["ReadWritePaths"]), dir) {
			return "first add " + dir + " to ReadWritePaths of " + s.Unit + ":"
		}
	}
	if r.hasPeers(s) {
		return "a device applies to the whole cluster, so first create " + dir + " on every node:"
	}
	return ""
}

// hasPeers reports whether a server may belong to a cluster with other nodes.
func (r *run) hasPeers(s *Server) bool {
	switch kind, dir := s.Storage(); {
	case kind == "" || kind == "inmem":
		return false
	case kind == "raft":
		state, err := r.Autopilot(r.ctx)
		return err == nil && state.Voters > 1 || s.Config.Settings.Below("storage.raft.retry_join") != "" || r.isStandby(s)
	default:
		return dir == "" || s.Config.Settings.Below("ha_storage") != ""
	}
}
