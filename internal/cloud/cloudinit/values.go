package cloudinit

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"
)

// Templates put numbers and booleans in quotes, so every single value is decoded as text and converted here.

// Number converts the value of a key. It returns 0 if the value is absent or invalid.
func (b *Builder) Number(place, key, text string) int {
	number, err := strconv.ParseUint(strings.TrimSuffix(strings.TrimSpace(text), ".0"), 10, 32)
	if err == nil {
		return int(number)
	}
	if text != "" {
		b.notice("%s: %s is left out, because %q is not a valid number", place, key, text)
	}
	return 0
}

// choice converts a boolean. It returns nil if the value is absent or invalid.
func (b *Builder) choice(place, key, text string) *bool {
	switch strings.ToLower(text) {
	case "":
	case "true", "yes", "on", "y", "1":
		return new(true)
	case "false", "no", "off", "n", "0":
		return new(false)
	default:
		b.notice("%s: %s is left out, because %q is neither true nor false", place, key, text)
	}
	return nil
}

func (b *Builder) isTrue(place, key, text string) bool {
	value := b.choice(place, key, text)
	return value != nil && *value
}

// words is a list, or a text with spaces or commas between its items.
type words []string

func (w *words) UnmarshalYAML(n *yaml.Node) error {
	items := make([]string, 1)
	var err error
	if n.Kind == yaml.ScalarNode {
		err = n.Decode(&items[0])
	} else {
		err = n.Decode(&items)
	}
	*w = splitWords(strings.Join(items, " "))
	return err
}

func splitWords(text string) []string { return strings.Fields(strings.ReplaceAll(text, ",", " ")) }

// parse returns the tree of a document, which is zero if the document is empty.
func parse(document []byte) (*yaml.Node, error) {
	if len(document) > MaxDocument {
		return nil, fmt.Errorf("it is larger than %d KiB", MaxDocument>>10)
	}
	var tree yaml.Node
	if err := yaml.Unmarshal(document, &tree); err != nil {
		return nil, err
	}
	tidy(&tree)
	room := 2 * MaxDocument
	return &tree, checkSize(&tree, 0, &room)
}

// checkSize refuses a tree whose conversion would delay the boot. It subtracts the tree's size from room.
func checkSize(n *yaml.Node, depth int, room *int) error {
	const (
		maxDepth = 100
		maxKeys  = 5000 // The decoder compares each key with every other one.
	)
	*room -= len(n.Value) + 1
	switch {
	case *room < 0:
		return errors.New("its aliases make it too large")
	case depth > maxDepth:
		return fmt.Errorf("line %d: the values are nested too deeply", n.Line)
	case n.Kind == yaml.MappingNode && len(n.Content) > 2*maxKeys:
		return fmt.Errorf("line %d: there are more than %d keys", n.Line, maxKeys)
	case n.Alias != nil:
		return checkSize(n.Alias, depth+1, room)
	}
	for _, child := range n.Content {
		if err := checkSize(child, depth+1, room); err != nil {
			return err
		}
	}
	return nil
}

// tidy keeps the last of two equal keys, as cloud-init does. It also deletes netplan's key renderer, which may stand
// at any level, because a node always uses systemd-networkd.
func tidy(n *yaml.Node) {
	for _, child := range n.Content {
		tidy(child)
	}
	if n.Kind != yaml.MappingNode {
		return
	}
	last := map[string]*yaml.Node{}
	for pair := range slices.Chunk(n.Content, 2) {
		last[pair[0].Value] = pair[0]
	}
	delete(last, "renderer")
	var kept []*yaml.Node
	for pair := range slices.Chunk(n.Content, 2) {
		if last[pair[0].Value] == pair[0] {
			kept = append(kept, pair...)
		}
	}
	n.Content = kept
}

// decode refuses each value of the wrong shape, and decodes the others.
func (b *Builder) decode(n *yaml.Node, into any) error {
	err := n.Decode(into)
	misfits, ok := errors.AsType[*yaml.LoadErrors](err)
	if !ok {
		return err
	}
	for _, problem := range misfits.Errors {
		b.Refuse("line %d: the value has the wrong form, and is left out", problem.Mark.Line) // Its message names a type of Go.
	}
	return nil
}
