package existing

import (
	"slices"

	"github.com/strongroom/strongroom/internal/catalogue/serverconfig"
)

// ports are those of a server's TCP listeners, for clients and for the other members of its cluster.
func (s *Server) ports() []uint16 {
	if s.Config == nil || s.Config.Settings == nil {
		return []uint16{8200, 8201}
	}
	var out []uint16
	cluster := s.Config.Settings.Values("listener.tcp.cluster_address")
	for _, address := range serverconfig.Addresses(s.Config.Settings) {
		if port, ok := portOf(address); ok {
			out = append(out, port)
			if len(cluster) == 0 {
				out = append(out, port+1)
			}
		}
	}
	for _, v := range cluster {
		if port, ok := portOf(v.Text); ok {
			out = append(out, port)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}
