package render

import (
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/node"
)

// Baked are the parameters of the image's baseline that affect a node's files. The controls verify the same parameters.
type Baked struct {
	Parameters      map[string]string // all of them, which bound the server block
	MemoryLock      bool              // the server locks its memory
	TLSMinVersion   string            // "tls12"
	DefaultLeaseTTL string            // "1h"
	MaxLeaseTTL     string            // "24h"
	UploadTimeout   string            // "2h"
	APIPort         int
	ClusterPort     int
	OperatorPort    int
	LogShipping     bool           // the image can ship the journal
	LogPort         int            // of the journal's receiver
	MetadataEgress  []netip.Prefix // addresses of metadata services that the firewall allows
}

// BakedFrom parses the parameters of a baseline's profile. A missing one is an error: the image was baked by another version.
func BakedFrom(parameters map[string]string) (Baked, error) {
	for _, name := range []string{"memory_lock", "tls_min_version", "default_lease_ttl", "max_lease_ttl", "log_shipping"} {
		if parameters[name] == "" {
			return Baked{}, missing(name)
		}
	}
	api, apiErr := port(parameters, "api_port")
	cluster, clusterErr := port(parameters, "cluster_port")
	logs, logsErr := port(parameters, "log_port")
	metadata, metadataErr := networks(parameters, "metadata_egress")
	operator, operatorErr := port(parameters, "operator_port")
	if _, known := parameters["operator_port"]; !known { // A restore test also reads images that are too old to install.
		operatorErr = nil
	}
	if err := errors.Join(operatorErr, apiErr, clusterErr, logsErr, metadataErr); err != nil {
		return Baked{}, err
	}
	return Baked{
		Parameters:      parameters,
		MemoryLock:      parameters["memory_lock"] == "on",
		TLSMinVersion:   parameters["tls_min_version"],
		DefaultLeaseTTL: parameters["default_lease_ttl"],
		MaxLeaseTTL:     parameters["max_lease_ttl"],
		UploadTimeout:   parameters[node.UploadTimeoutParameter],
		APIPort:         api,
		ClusterPort:     cluster,
		OperatorPort:    operator,
		LogShipping:     parameters["log_shipping"] != "none",
		LogPort:         logs,
		MetadataEgress:  metadata,
	}, nil
}

// Image is what node.hcl is checked against.
func (b Baked) Image(server string) node.Image {
	image := node.ImageOf(server, b.Parameters)
	image.ClusterPort, image.MemoryLock = b.ClusterPort, b.MemoryLock
	return image
}

// ResolverPort is the port of the resolver for names in firewall.egress.
func (b Baked) ResolverPort() uint16 {
	n, _ := port(b.Parameters, node.ResolverParameter)
	return uint16(n)
}

func missing(name string) error {
	return fmt.Errorf("parameter %s of the baseline: missing; the image was baked by another version of Strongroom", name)
}

func port(parameters map[string]string, name string) (int, error) {
	text, ok := parameters[name]
	if !ok {
		return 0, missing(name)
	}
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil || n == 0 {
		return 0, fmt.Errorf("parameter %s of the baseline: invalid port %q", name, text)
	}
	return int(n), nil
}

// networks parses a list of networks and addresses. It may be empty.
func networks(parameters map[string]string, name string) ([]netip.Prefix, error) {
	text, ok := parameters[name]
	if !ok {
		return nil, missing(name)
	}
	var out []netip.Prefix
	for entry := range strings.FieldsSeq(text) {
		p, err := netip.ParsePrefix(entry)
		if err != nil {
			a, addrErr := netip.ParseAddr(entry)
			if addrErr != nil {
				return nil, fmt.Errorf("parameter %s of the baseline: invalid network %q", name, entry)
			}
			p = netip.PrefixFrom(a, a.BitLen())
		}
		out = append(out, p)
	}
	return out, nil
}
