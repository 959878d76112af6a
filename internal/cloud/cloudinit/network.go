package cloudinit

import (
	"cmp"
	"errors"

	"go.yaml.in/yaml/v4"

	"github.com/strongroom/strongroom/internal/cloud"
)

// MaxDocument limits meta-data and network data. A thousand VLANs take about 100 KiB.
const MaxDocument = 256 << 10

// metaData contains the keys of meta-data that concern the network.
type metaData struct {
	LocalHostname string    `yaml:"local-hostname"`
	Hostname      string    `yaml:"hostname"`
	Network       yaml.Node `yaml:"network"`
	Encoding      string    `yaml:"network.encoding"`
	Interfaces    string    `yaml:"network-interfaces"`
}

// Network converts meta-data and network-config, which are YAML or JSON and may be empty. Without network-config, the
// key network of meta-data is used, as on VMware, or else its key network-interfaces.
func Network(metaDocument, networkConfig []byte) (cloud.Network, error) {
	var b Builder
	var meta metaData
	tree, err := parse(metaDocument)
	if err == nil {
		err = tree.Decode(&meta)
	}
	if err != nil {
		b.Refuse("meta-data: %w", err)
	}
	b.Hostname = cmp.Or(meta.LocalHostname, meta.Hostname)
	if err := b.convertFirst(meta, networkConfig); err != nil {
		b.Refuse("network-config: %w", err)
	}
	return b.Result()
}

// convertFirst converts the first description of the network that exists.
func (b *Builder) convertFirst(meta metaData, networkConfig []byte) error {
	config, err := parse(networkConfig)
	switch {
	case err != nil:
		return err
	case !config.IsZero():
		return b.convert(config)
	case meta.Network.IsZero():
		b.Ifupdown(meta.Interfaces)
		return nil
	case meta.Network.Kind != yaml.ScalarNode:
		return b.convert(&meta.Network)
	}
	decoded, err := Decode([]byte(meta.Network.Value), meta.Encoding)
	if err != nil {
		return err
	}
	config, err = parse(decoded)
	if err != nil {
		return err
	}
	return b.convert(config)
}

func (b *Builder) convert(config *yaml.Node) error {
	var wrapped struct{ Network yaml.Node }
	if err := config.Decode(&wrapped); err != nil {
		return err
	}
	if !wrapped.Network.IsZero() {
		config = &wrapped.Network
	}
	var head struct {
		Version string
		Config  yaml.Node
		Rest    map[string]any `yaml:",inline"`
	}
	if err := config.Decode(&head); err != nil {
		return err
	}
	switch version := b.Number("network-config", "version", head.Version); {
	case head.Config.Value == "disabled", version == 0 && head.Config.IsZero() && len(head.Rest) == 0:
		return nil
	case version == 1:
		b.LeaveOut("network-config", head.Rest)
		var entries []entry1
		err := b.decode(&head.Config, &entries)
		b.version1(entries)
		return err
	case version == 2:
		return b.version2(config)
	}
	return errors.New("version must be 1 or 2")
}
