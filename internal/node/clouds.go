package node

import (
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// cloudKind is a label that a cloud contributes, with its keys. formats are for text keys that mean the same in every
// cloud.
func cloudKind(b cloud.Block, formats map[string]hclfile.Format) hclfile.Schema {
	var keys []hclfile.Key
	for _, k := range b.Keys {
		key := hclfile.Key{Name: k.Name, Required: k.Required, Default: k.Default, Format: formats[k.Name]}
		switch k.Kind {
		case cloud.BoolKey:
			key.Type = hclfile.Bool
		case cloud.EndpointKey:
			key.Format = endpoint
		case cloud.SecretKey:
			key.Format = secretIn(SnapshotCredentialNames)
		}
		keys = append(keys, key)
	}
	return kind(b.Label, keys...)
}

// checkWithCloud runs the cloud's own checks of its block.
func checkWithCloud(at *hclfile.Block, b cloud.Block, o cloud.Options) {
	if b.Check == nil {
		return
	}
	for _, p := range b.Check(o) {
		at.Fail(at.Key(p.Key), p.Hint, "%s", p.Text)
	}
}
