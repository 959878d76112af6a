package adopt

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/textproto"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/hclfile"
)

// namePart is a part of an answer's name: a block, a label or a key.
type namePart struct {
	text   string
	number int // selects one of several blocks, counted from 1; 0: none is selected
}

var firstNamePart = regexp.MustCompile(`^(?:"([^"]+)"|([^."\[\]]+))(?:\[([1-9]\d?)\])?\.`)

// parseName splits a name such as network.vlan."bond0.7".route[2].to.
func parseName(name string) ([]namePart, error) {
	const deepest = 10
	var parts []namePart
	for rest := name + "."; rest != ""; {
		found := firstNamePart.FindStringSubmatch(rest)
		if found == nil || len(parts) == deepest {
			return nil, errors.New("write the blocks, their labels and the key with dots between them, as in snapshot.sink.s3.bucket")
		}
		number, _ := strconv.Atoi(found[3])
		parts = append(parts, namePart{found[1] + found[2], number})
		rest = rest[len(found[0]):]
	}
	return parts, nil
}

// serverSchema contains the labels in the server block. The table of settings describes its keys.
var serverSchema = hclfile.Schema{Blocks: []hclfile.Schema{
	labelled("listener", "tcp"), labelled("storage", "raft"), labelled("service_registration", "consul"),
	labelled("user_lockout", "all", "approle", "ldap", "userpass"),
}}

func labelled(name string, labels ...string) hclfile.Schema {
	s := hclfile.Schema{Name: name, Labelled: true}
	for _, label := range labels {
		s.Kinds.List = append(s.Kinds.List, hclfile.Schema{Name: label})
	}
	return s
}

// schemaNamed returns an empty schema for an unknown name, which node.Parse then refuses with a hint.
func schemaNamed(all []hclfile.Schema, name string) hclfile.Schema {
	i := slices.IndexFunc(all, func(s hclfile.Schema) bool { return s.Name == name })
	switch {
	case i < 0:
		return hclfile.Schema{}
	case all[i].Foreign:
		return serverSchema
	}
	return all[i]
}

func keyNamed(s hclfile.Schema, name string) hclfile.Key {
	if i := slices.IndexFunc(s.Keys, func(k hclfile.Key) bool { return k.Name == name }); i >= 0 {
		return s.Keys[i]
	}
	return hclfile.Key{}
}

// applyAnswers puts the remaining answers into node.hcl.
func (p *planner) applyAnswers() error {
	schema := node.Schema(node.Image{Server: p.Server})
	for _, name := range slices.Sorted(maps.Keys(p.answers)) {
		parts, err := parseName(name)
		if err == nil {
			err = p.answerIn(p.node, schema, parts, p.answers[name])
		}
		if err != nil {
			return &AnswerError{name, err}
		}
	}
	return nil
}

// answerIn follows a name from a block to its key, and adds the blocks that are missing on the way.
func (p *planner) answerIn(b *item, schema hclfile.Schema, name []namePart, answer string) error {
	if len(name) == 0 {
		if answer != "" {
			return errors.New("this is a block; add one of its keys to the name")
		}
		b.answered = true
		return nil
	}
	first := name[0].text
	keyType := keyNamed(schema, first).Type
	switch {
	case keyType == hclfile.Object && len(name) != 2:
		return fmt.Errorf("set each entry by itself, as in %s.%s.NAME=VALUE", b.path(), first)
	case keyType == hclfile.Object:
		object := b.block(first, "")
		object.isObject = true
		return p.answerKey(object, name[1], hclfile.Text, answer)
	case len(name) == 1:
		return p.answerKey(b, name[0], keyType, answer)
	}
	inner := schemaNamed(schema.Blocks, first)
	blocks, rest, err := selectBlocks(b, inner, name)
	if err != nil {
		return err
	}
	for _, block := range blocks {
		kind := schemaNamed(inner.Kinds.List, block.label)
		content := hclfile.Schema{Keys: slices.Concat(inner.Keys, kind.Keys), Blocks: slices.Concat(inner.Blocks, kind.Blocks)}
		if err := p.answerIn(block, content, rest, answer); err != nil {
			return err
		}
	}
	return nil
}

// selectBlocks returns the blocks that the start of a name refers to, and the rest of the name. Without a number, these
// are the blocks that contain the key already, or else the first.
func selectBlocks(in *item, schema hclfile.Schema, name []namePart) (blocks []*item, rest []namePart, err error) {
	kinds := schema.Kinds.List
	blockName := name[0].text
	number := name[0].number
	rest = name[1:]
	label := ""
	anyLabel := schema.Labelled && len(kinds) == 0
	if anyLabel || schemaNamed(kinds, rest[0].text).Name != "" {
		label = rest[0].text
		number = max(number, rest[0].number)
		rest = rest[1:]
	} else if len(kinds) == 1 {
		label = kinds[0].Name
	}
	blocks = in.blocks(blockName, label)
	for len(blocks) < max(number, 1) {
		if schema.Labelled && label == "" {
			var labels []string
			for _, kind := range kinds {
				labels = append(labels, kind.Name)
			}
			return nil, nil, fmt.Errorf("write the label of the %s block after its name; the labels are %s", blockName, list(labels))
		}
		blocks = append(blocks, in.add(blockName, label))
	}
	if number > 0 {
		return blocks[number-1 : number], rest, nil
	}
	withKey := slices.DeleteFunc(slices.Clone(blocks), func(b *item) bool { return !b.contains(rest) })
	if len(withKey) > 0 {
		return withKey, rest, nil
	}
	return blocks[:1], rest, nil
}

func (b *item) contains(name []namePart) bool {
	return len(name) == 0 || slices.ContainsFunc(b.items, func(inner *item) bool {
		return strings.EqualFold(inner.name, name[0].text) && inner.contains(name[1:])
	})
}

// answerKey adds to a list of the firewall, and replaces any other value.
func (p *planner) answerKey(b *item, name namePart, keyType hclfile.Type, answer string) error {
	if name.number > 0 {
		return errors.New("only a block takes a number; separate the elements of a list by commas")
	}
	isHeader := strings.HasPrefix(b.setting(), settings.Headers+".")
	if isHeader {
		name.text = textproto.CanonicalMIMEHeaderKey(name.text)
	}
	k := b.key(name.text)
	isFirewallList := b == p.firewallBlock && keyType == hclfile.List
	if answer == "" && k.isEmpty() && !isFirewallList {
		p.find(Change, k.path(), "The empty answer removes nothing, because node.hcl has no such key.",
			"Check the name. To remove a block, remove each of its keys.")
	}
	k.question = ""
	k.answered = true
	settingType := settings.Find(p.Server, k.setting()).Type
	k.isList = keyType == hclfile.List || settingType.List
	var values []string
	switch isJSON := writtenAsList.MatchString(answer); {
	case k.isList && (isJSON || !isHeader), settingType.Commas && isJSON:
		var err error
		if values, err = parseList(answer); err != nil {
			return err
		}
		if !k.isList && len(values) > 0 {
			values = []string{strings.Join(values, ",")}
		}
	case answer != "" || k.needed && sealAlternatives[k.name] == "":
		values = []string{answer}
	}
	if isFirewallList {
		values = distinct(append(values, k.values...))
	}
	k.values = values
	return nil
}

// writtenAsList does not match an IPv6 address in brackets.
var writtenAsList = regexp.MustCompile(`^\s*\[\s*["\]]`)

const separators = ", \t\r\n"

// parseList reads plain elements and lists in JSON. Repeated answers arrive as one text, so it can contain both.
func parseList(answer string) ([]string, error) {
	var values []string
	for {
		answer = strings.TrimLeft(answer, separators)
		if answer == "" {
			return values, nil
		}
		word := answer
		if end := strings.IndexAny(answer, separators); end >= 0 {
			word = answer[:end]
		}
		isIPv6 := strings.Contains(word, "]:") && !writtenAsList.MatchString(word)
		if word[0] != '[' || isIPv6 {
			values = append(values, word)
			answer = answer[len(word):]
			continue
		}
		var inner []string
		decoder := json.NewDecoder(strings.NewReader(answer))
		if decoder.Decode(&inner) != nil {
			return nil, errors.New(`write the list as FIRST,SECOND or, with quotes for the shell, as '["FIRST", "SECOND"]'`)
		}
		values = append(values, inner...)
		answer = answer[decoder.InputOffset():]
	}
}

// flattenLists rewrites the lists that a step takes for itself, so that [elements] can split them.
func (p *planner) flattenLists() error {
	for _, name := range []string{"join.leader.address", "node_names"} {
		answer, given := p.answers[name]
		if !given {
			continue
		}
		values, err := parseList(answer)
		if err != nil {
			return &AnswerError{name, err}
		}
		p.answers[name] = strings.Join(values, ",")
	}
	return nil
}

// elements splits a list at commas and spaces.
func elements(answer string) []string {
	return strings.FieldsFunc(answer, func(c rune) bool { return strings.ContainsRune(separators, c) })
}

// replacedKeys are the keys that a step writes, by the keys that set the same thing. node.hcl may contain one of each pair.
var replacedKeys = map[string]string{
	"server.storage.performance_multiplier": "raft.performance_multiplier",
	"telemetry.statsd_address":              "server.telemetry.statsd_address",
	"telemetry.dogstatsd_addr":              "server.telemetry.dogstatsd_addr",
	"raft.standby_reads":                    "server.disable_standby_reads",
}

// followAnswers makes the rest of node.hcl and the template agree with the answers.
func (p *planner) followAnswers() {
	keys := p.node.keys()
	for _, k := range keys {
		if !k.answered || len(k.values) == 0 {
			continue
		}
		for _, other := range keys {
			if !other.answered && other.path() == replacedKeys[k.path()] {
				other.remove()
			}
		}
		p.allowInImage(k)
	}
}
