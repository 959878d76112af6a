package redfish

import (
	"errors"
	"slices"
	"strings"
)

// incomplete reports whether a refusal has one of the standard's messages for a request that lacks something.
func incomplete(err error) bool { return mentions(err, "parametermissing", "propertymissing") }

// option is an optional parameter of an insertion. It is not sent unasked, because other BMCs reject it.
type option struct {
	name  string
	value any
	words []string // by which a sentence may demand it
}

func optionsFor(url string) []option {
	scheme, _, _ := strings.Cut(url, ":")
	login := []string{"username", "user name", "password", "credentials"}
	return []option{
		{"TransferProtocolType", strings.ToUpper(scheme), []string{"protocol"}},
		{"TransferMethod", "Stream", []string{"transfermethod", "transfer method"}},
		{"UserName", "none", login}, // The server of the medium ignores both.
		{"Password", "none", login},
		{"Inserted", true, []string{"inserted"}},
		{"WriteProtected", true, []string{"protect"}},
	}
}

func (o option) demandedBy(refusal error) bool {
	demands := mentions(refusal, "missing", "require", "mandatory", "must", "lacks", "need", "empty")
	partOfLogin := o.name == "UserName" || o.name == "Password"
	named := names(refusal, o.name) || partOfLogin && names(refusal, "UserName", "Password")
	return named || demands && mentions(refusal, o.words...)
}

// negotiation finds the options that a BMC wants. It ends, because each is added and taken back at most once.
type negotiation struct {
	body  map[string]any
	added []string
}

// adapt changes the body of an insertion as a refusal suggests, and reports whether it has changed anything.
func (n *negotiation) adapt(refusal error) bool {
	url, inserts := n.body["Image"].(string)
	if !inserts || errors.Is(refusal, ErrLogin) {
		return false
	}
	if n.body["TransferMethod"] == "Stream" && names(refusal, "Stream", "Upload") {
		n.body["TransferMethod"] = "Upload"
		return true
	}
	return n.takeBack(refusal) || n.add(optionsFor(url), refusal)
}

func (n *negotiation) takeBack(refusal error) bool {
	if !mentions(refusal, "unknown", "notwritable", "notsupported", "not supported", "read-only", "read only") {
		return false
	}
	before := len(n.body)
	for _, name := range n.added {
		if names(refusal, name) {
			delete(n.body, name)
		}
	}
	return len(n.body) < before
}

func (n *negotiation) add(options []option, refusal error) bool {
	untried := slices.DeleteFunc(options, func(o option) bool { return n.body[o.name] != nil || slices.Contains(n.added, o.name) })
	demanded := slices.DeleteFunc(slices.Clone(untried), func(o option) bool { return !o.demandedBy(refusal) })
	if len(demanded) == 0 && len(untried) > 0 && incomplete(refusal) { // It does not say what is missing.
		demanded = untried[:1]
	}
	for _, o := range demanded {
		n.body[o.name] = o.value
		n.added = append(n.added, o.name)
	}
	return len(demanded) > 0
}
