package node

import (
	"slices"

	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// AuditDevice is an audit device of the server.
type AuditDevice struct {
	Type    string            `json:"type" hcl:"type,label"`
	Options map[string]string `json:"options,omitempty" hcl:",remain"`
}

// auditKinds are the supported devices. log_raw is missing on purpose, because it logs secrets in clear text. The image
// fixes the path of the file and the tag of syslog, because partition, sandbox and controls depend on them.
func auditKinds() []hclfile.Schema {
	device := func(label string, keys ...hclfile.Key) hclfile.Schema {
		return kind(label, append(keys,
			hclfile.Key{Name: "format", OneOf: []string{"json", "jsonx"}},
			hclfile.Key{Name: "hmac_accessor", Type: hclfile.Bool},
			hclfile.Key{Name: "elide_list_responses", Type: hclfile.Bool},
		)...)
	}
	return []hclfile.Schema{
		device("file"),
		device("syslog", hclfile.Key{Name: "facility"}),
		device("socket",
			hclfile.Key{Name: "address", Required: true, Format: hostAndPort},
			hclfile.Key{Name: "socket_type", Default: "tcp", OneOf: []string{"tcp", "udp"}},
			hclfile.Key{Name: "write_timeout"},
		),
	}
}

func checkAudit(devices []AuditDevice, blocks []*hclfile.Block) {
	for i, device := range devices {
		if slices.ContainsFunc(devices[:i], func(d AuditDevice) bool { return d.Type == device.Type }) {
			blocks[i].Fail(blocks[i].Start(), "remove one of them", "duplicate audit device %q", device.Type)
		}
	}
}
