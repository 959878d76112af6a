package imagelab

import (
	"cmp"
	"fmt"
	"strconv"
)

// The TCP ports of a node whose image sets no others.
const (
	PortAPI       = 8200
	PortRaft      = 8201
	PortTelemetry = 9810
)

// Services are the TCP ports of a node, set by parameters of its image.
type Services struct{ API, Raft, Telemetry int }

// ServicesOf reads the ports from the parameters of an image, with the defaults for those that are not set.
func ServicesOf(parameters map[string]string) (Services, error) {
	s := Services{PortAPI, PortRaft, PortTelemetry}
	for name, port := range map[string]*int{"api_port": &s.API, "cluster_port": &s.Raft, "agent_port": &s.Telemetry} {
		text, ok := parameters[name]
		if !ok {
			continue
		}
		n, err := strconv.ParseUint(text, 10, 16)
		if err != nil || n == 0 {
			return Services{}, fmt.Errorf("image parameter %s: invalid port %q", name, text)
		}
		*port = int(n)
	}
	return s, nil
}

func (s Services) withDefaults() Services {
	return Services{cmp.Or(s.API, PortAPI), cmp.Or(s.Raft, PortRaft), cmp.Or(s.Telemetry, PortTelemetry)}
}
