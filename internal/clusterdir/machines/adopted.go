package machines

import (
	"bytes"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// adoptedShared returns the shared part of node.hcl for nodes that join an existing cluster. What adopt has found takes
// precedence, except for the addresses and the certificates, which belong to the directory.
func (d *draft) adoptedShared() (string, error) {
	usual, err := render("usual", d)
	if err != nil {
		return "", err
	}
	own, wrong := hclwrite.ParseConfig(usual, d.Layout.File, hcl.InitialPos)
	if wrong.HasErrors() {
		return "", wrong
	}
	rest, putBack := setServerAside(d.Adopted)
	// The last line of an edited file may have no end.
	adopted, wrong := hclwrite.ParseConfig(slices.Concat(rest, []byte("\n")), "node.hcl", hcl.InitialPos)
	if wrong.HasErrors() {
		return "", wrong
	}
	found := adopted.Body()
	found.RemoveAttribute("api_addr")
	found.RemoveAttribute("cluster_addr")
	found.RemoveBlock(found.FirstMatchingBlock("tls", nil))
	if block := found.FirstMatchingBlock("operator", nil); block != nil {
		block.Body().RemoveAttribute("ca")
	}
	merge(own.Body(), found)
	return strings.TrimSpace(string(putBack(own.Bytes()))), nil
}

// merge unites lists and blocks of the same name. Any other value of from replaces the value of into.
func merge(into, from *hclwrite.Body) {
	attributes := from.Attributes()
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		mergeAttribute(into, name, attributes[name])
	}
	var further []*hclwrite.Block
	for _, block := range from.Blocks() {
		same := into.FirstMatchingBlock(block.Type(), block.Labels())
		if same == nil {
			further = append(further, block)
			continue
		}
		unfold(same.Body())
		merge(same.Body(), block.Body())
	}
	for _, block := range further {
		into.AppendNewline()
		into.AppendBlock(block)
	}
}

// unfold spreads a block of one line over several, because only then it can take further keys.
func unfold(body *hclwrite.Body) {
	if bytes.Contains(body.BuildTokens(nil).Bytes(), []byte("\n")) {
		return
	}
	attributes := body.Attributes()
	body.AppendNewline()
	for name, attribute := range attributes {
		body.RemoveAttribute(name)
		body.SetAttributeRaw(name, attribute.Expr().BuildTokens(nil))
	}
}

func mergeAttribute(into *hclwrite.Body, name string, adopted *hclwrite.Attribute) {
	united := elementsOf(into.GetAttribute(name))
	if len(united) == 0 {
		into.SetAttributeRaw(name, adopted.Expr().BuildTokens(nil))
		return
	}
	for _, element := range elementsOf(adopted) {
		if !slices.ContainsFunc(united, element.RawEquals) {
			united = append(united, element)
		}
	}
	into.SetAttributeValue(name, cty.TupleVal(united))
}

// elementsOf returns nil for anything but a list.
func elementsOf(attribute *hclwrite.Attribute) []cty.Value {
	if attribute == nil {
		return nil
	}
	expression, wrong := hclsyntax.ParseExpression(attribute.Expr().BuildTokens(nil).Bytes(), "", hcl.InitialPos)
	if wrong.HasErrors() {
		return nil
	}
	value, wrong := expression.Value(nil)
	if wrong.HasErrors() || !value.Type().IsTupleType() {
		return nil
	}
	return value.AsValueSlice()
}

// APIPort returns the port of the server's API in an image with these parameters.
func APIPort(parameters map[string]string) uint16 { return port(parameters, "api_port", 8200) }

func port(parameters map[string]string, name string, usual uint16) uint16 {
	number, err := strconv.ParseUint(parameters[name], 10, 16)
	if err != nil {
		return usual // The image's template reports a wrong value.
	}
	return uint16(number)
}

// MoveTask says how the old servers leave an adopted cluster. All nodes have joined by then, so the rollout adds none.
func MoveTask(dir clusterdir.Directory, size int, apiPort uint16) clusterdir.Task {
	return clusterdir.Task{
		Text: "When the nodes have joined, an admin must remove the old servers. stop-server.sh is your script that stops " +
			"one for good. See imagebuild help move-members.",
		Commands: []string{
			dir.Command("rollout", "--adopt", "--size", strconv.Itoa(size),
				"--api-port", strconv.Itoa(int(apiPort)), "--add", "false", "--", "./stop-server.sh"),
		},
	}
}
