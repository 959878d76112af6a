package node

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// NetworkParameter is the parameter of the bake that came with the network block.
const NetworkParameter = "network_timeout"

// ParseNetwork returns the network block of a node.hcl that may have mistakes elsewhere, so that such a node can still
// be asked what is wrong. The block is nil if it is absent or has a mistake itself.
func ParseNetwork(src []byte, image Image) *netconf.Network {
	if len(src) > MaxConfigSize {
		return nil
	}
	c := &Config{}
	at := hclfile.Decode("node.hcl", src, Schema(image), c).Block("network")
	if !at.Valid() || c.Network == nil {
		return nil
	}
	if checkNetwork(c.Network, at); !at.Valid() {
		return nil
	}
	return c.Network
}

// CheckNetwork applies the rules of the network block to a platform's network data, and returns them in canonical
// form. It writes them as such a block and reads that, so that the two cannot differ in what they accept.
func CheckNetwork(source string, n *netconf.Network) (*netconf.Network, error) {
	var file struct {
		Network *netconf.Network `hcl:"network,block"`
	}
	written := hclwrite.NewEmptyFile()
	encode(written.Body().AppendNewBlock("network", nil), reflect.ValueOf(*n))
	src := written.Bytes()
	if len(src) > MaxConfigSize {
		return nil, fmt.Errorf("%s: the network data are too large", source)
	}
	at := hclfile.Decode(source, src, hclfile.SchemaOf(reflect.TypeOf(file), vocabulary(Image{})), &file)
	ifValid(at.Block("network"), func(at *hclfile.Block) {
		rankRoutes(file.Network)
		checkNetwork(file.Network, at)
	})
	if mistakes, ok := errors.AsType[ConfigErrors](at.Err()); ok { // their lines mean nothing to the reader
		return nil, hints.With(fmt.Errorf("%s: %s", source, mistakes[0].Problem),
			"correct the platform's network data, or add a network block to node.hcl")
	}
	return file.Network, nil
}

// encode writes the fields of a struct that are set. gohcl's encoder leaves out those of embedded structs.
func encode(to *hclwrite.Block, v reflect.Value) {
	for f, value := range v.Fields() {
		name, role, _ := strings.Cut(f.Tag.Get("hcl"), ",")
		switch {
		case role == "label":
			to.SetLabels([]string{value.String()})
		case value.IsZero():
		case role == "remain":
			encode(to, value)
		case role == "block" && value.Kind() == reflect.Pointer:
			encode(to.Body().AppendNewBlock(name, nil), value.Elem())
		case role == "block":
			for _, element := range value.Seq2() {
				encode(to.Body().AppendNewBlock(name, nil), element)
			}
		case value.Kind() == reflect.Slice:
			var list []cty.Value
			for _, element := range value.Seq2() {
				list = append(list, cty.StringVal(element.String()))
			}
			to.Body().SetAttributeValue(name, cty.TupleVal(list))
		default:
			to.Body().SetAttributeValue(name, cty.StringVal(fmt.Sprint(value.Interface())))
		}
	}
}

// rankRoutes prefers the first of several routes to a destination. Platforms give each network a default route, and
// no metric.
func rankRoutes(n *netconf.Network) {
	last := map[string]int{}
	for _, i := range n.Interfaces() {
		for index := range i.Routes {
			r := &i.Routes[index]
			expandDefault(r)
			if before, seen := last[r.To]; seen && r.Metric == 0 {
				r.Metric = before + 10
			}
			last[r.To] = max(last[r.To], r.Metric)
		}
	}
}

// expandDefault takes the family of a default route from its gateway.
func expandDefault(r *netconf.Route) {
	if r.To == defaultRoute && r.Via != "" {
		r.To = map[bool]string{false: "0.0.0.0/0", true: "::/0"}[strings.Contains(r.Via, ":")]
	}
}

// checkOwnAddress refuses a cluster_addr at which the other members could never reach this node.
func (c *Config) checkOwnAddress(file *hclfile.Block) {
	address, err := netip.ParseAddr(Host(c.ClusterAddr))
	list := cmp.Or(c.Network, &netconf.Network{}).Interfaces()
	gets := func(i netconf.Interface) bool { return i.Owns(address) || i.Dynamic(address) }
	if err != nil || len(list) == 0 || address.IsLoopback() || slices.ContainsFunc(list, gets) {
		return
	}
	var own []string
	for _, i := range list {
		own = append(own, i.Addresses...)
	}
	file.Fail(file.Key("cluster_addr"), "its addresses are "+cmp.Or(strings.Join(own, ", "), "of the other family")+
		"; behind NAT, write a host name", "cluster_addr: the network block does not give this node the address %s", address)
}
