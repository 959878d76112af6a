package scalinggroup

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
)

// Facts implements [derived.Source].
func (s *Provider) Facts() derived.Facts {
	hostname := s.cluster.Hostname
	f := derived.Facts{
		Cluster: s.cluster.Name, Hostname: hostname, NodeNames: []derived.NodeName{{Name: hostname, Entry: hostname}}, Discovery: s.cloud.Discovery(s.root),
		FirstShares: []derived.StatedShares{s.statedShares()}, Differences: s.compareRevoked(),
		Egress: []derived.StatedEgress{s.statedEgress()},
	}
	if stated, isKnown := s.root.stated(recipientsArgument); isKnown {
		f.Recipients = []derived.StatedRecipients{{
			Place: s.root.place(recipientsArgument), Of: derived.Backups, Keys: stated, GainsPresent: s.root.derives(recipientsArgument),
		}}
	}
	f.Revoked, _ = s.root.stated(revokedArgument)
	if _, err := s.firstShares(record{}, true); err != nil {
		f.Differences = append(f.Differences, derived.Difference{Err: err, Effect: derived.BlocksFirstStart})
	}
	return f
}

func (s *Provider) statedEgress() derived.StatedEgress {
	const argument = "egress"
	if !s.root.Has(argument) {
		return derived.StatedEgress{Place: s.root.place(argument), AbsentFrom: "the module block"}
	}
	list, isPlain := s.root.values[argument].([]any)
	return derived.StatedEgress{Place: s.root.place(argument), Entries: texts(list), IsExpression: !isPlain}
}

const deriveHint = "or let up derive the value: see imagebuild help derived-arguments"

func (s *Provider) statedShares() derived.StatedShares {
	stated := derived.StatedShares{Place: s.root.place(holdersArgument), Fix: "correct the argument, " + deriveHint}
	threshold, _ := s.root.values[thresholdArgument].(float64)
	stated.Roster.Threshold = int(threshold)
	stated.Provisioner, _ = s.root.values[provisionerArgument].(string)
	holders, _ := s.root.values[holdersArgument].(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(holders)) {
		stated.Roster.Holders = append(stated.Roster.Holders, keyshares.Holder{Name: name, Key: fmt.Sprint(holders[name])})
	}
	return stated
}

func (s *Provider) compareRevoked() derived.Differences {
	settings, _ := keys.ForNodes(s.dir) // List and Unapplied report the error.
	stated, _ := s.root.stated(revokedArgument)
	missing := settings.Unrevoked(stated)
	if len(missing) == 0 || s.root.derives(revokedArgument) {
		return nil
	}
	fix := "add " + clusterdir.HCLList(missing) + " to it, " + deriveHint
	return derived.Differences{s.root.place(revokedArgument).Differs(derived.NeedsEdit, fix,
		"the nodes accept withdrawn certificates, because %s lacks their serial numbers", revokedArgument)}
}

// derives reports whether the root uses a field of var.up.
func (r *Root) derives(name string) bool {
	return bytes.Contains(r.words, fmt.Appendf(nil, `"var"".""up""."%q`, name))
}

// place returns where the module's argument is set, or else where the module is called.
func (r *Root) place(name string) derived.Place { return cmp.Or(r.places[name], r.places["source"]) }

// stated returns the strings that a list may contain. For an expression, those are all strings of the root, and the result
// is known only if up supplies the rest.
func (r *Root) stated(name string) (values []string, isKnown bool) {
	if list, isPlain := r.values[name].([]any); isPlain {
		return texts(list), true
	}
	return r.literals, r.derives(name)
}

func literalsOf(content []byte) []string {
	var all []string
	tokens, _ := hclsyntax.LexConfig(content, "", hcl.InitialPos) // The caller has parsed it.
	for _, token := range tokens {
		if token.Type == hclsyntax.TokenQuotedLit {
			all = append(all, string(token.Bytes))
		}
	}
	return all
}
