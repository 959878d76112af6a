package unmanaged

import "github.com/strongroom/strongroom/internal/base/lazy"

// snapProgram matches a program in one revision of a snap.
var snapProgram = lazy.Regexp(`^((?:/var/lib/snapd)?/snap/[^/]+)/x?\d+(/.+)$`)

// currentInSnap returns the path of the program that snapd would start now, or "" if the server is not in a snap.
func (s *Server) currentInSnap() string {
	m := snapProgram().FindStringSubmatch(s.Binary)
	if m == nil {
		return ""
	}
	return m[1] + "/current" + m[2]
}
