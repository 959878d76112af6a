package config

import (
	"maps"
	"slices"
	"strings"
)

// Block is one top-level block. Unlike [Settings] it keeps apart two blocks of the same type, such as two seals.
type Block struct {
	Kind   string // "storage", "telemetry"
	Type   string // the first label in lower case: "raft"; "" for kinds without a label
	values map[string][]Value
}

// labels returns how many labels are part of the name of a block.
func labels(kind string) int {
	switch kind {
	case "audit", "entropy", "ha_storage", "initialize", "kms_library", "listener", "plugin", "seal",
		"service_registration", "storage", "user_lockout":
		return 1
	}
	return 0
}

func (s *Settings) addBlock(names []string) *Block {
	b := &Block{Kind: names[0], values: map[string][]Value{}}
	if labels(b.Kind) > 0 {
		b.Type = dotted(names[1:2])
	}
	s.Blocks = append(s.Blocks, b)
	return b
}

// Name returns what the names of the block's settings start with: "storage.raft".
func (b *Block) Name() string { return strings.TrimSuffix(b.Kind+"."+b.Type, ".") }

// Names lists the settings of the block, with the blocks inside it: "path", "retry_join.leader_api_addr".
func (b *Block) Names() []string { return slices.Sorted(maps.Keys(b.values)) }

// Texts returns the values of a setting that the server reads.
func (b *Block) Texts(name string) []string {
	var out []string
	for _, v := range b.values[name] {
		if !v.Ignored {
			out = append(out, v.Text)
		}
	}
	return out
}
