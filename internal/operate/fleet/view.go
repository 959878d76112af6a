package fleet

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// view is a fleet, arranged for the template fleet.html.
type view struct {
	*Fleet
	Banner   banner
	Problems []problemRow
	Matrix   matrix
	Timeline timeline
	Clusters []cluster
}

func newView(f *Fleet) *view {
	v := &view{Fleet: f, Clusters: f.clusters(), Timeline: f.timeline()}
	for i := range v.Clusters {
		v.Clusters[i].Variants = v.variants(v.Clusters[i].Nodes)
	}
	problems := f.problems()
	v.Banner, v.Problems, v.Matrix = v.banner(), v.problemRows(problems), v.matrix(problems)
	return v
}

// names is a sorted list of nodes.
type names []string

// Folded reports whether the list is so long that the page shows only its start.
func (n names) Folded() bool { return len(n) > 4 }

// names lists nodes, with their cluster if the fleet contains several.
func (v *view) names(nodes []*Node) names {
	var list names
	for _, n := range slices.SortedFunc(slices.Values(nodes), func(a, b *Node) int {
		return cmp.Or(natural(a.Cluster, b.Cluster), natural(a.Name, b.Name))
	}) {
		if n.Cluster == "" || len(v.Clusters) == 1 {
			list = append(list, n.Name)
		} else {
			list = append(list, n.Cluster+"/"+n.Name)
		}
	}
	return list
}

// banner is the summary at the top of the page.
type banner struct {
	Title, Worst string
	Since, At    time.Time
	Shares       []share
	// These count nodes. Unreadable and Unchecked together are the nodes whose verdict is unknown.
	Nodes, NotPassing, Failed, Unreadable, Unchecked, Silent int
	Images, Baselines, Controls                              int
	// These count the nodes whose verdict does not show that something is wrong.
	Unready, Outdated, Unsupported int
	Open                           []string // the numbers of controls that neither pass nor fail
	Warning                        string
}

// share is the part of the bar for one verdict.
type share struct {
	Verdict      string
	Nodes        int
	Start, Width float64 // in percent
}

func (v *view) banner() banner {
	b := banner{Title: v.title(), Worst: Pass, Since: v.Since, At: v.At, Nodes: len(v.Nodes), Controls: len(v.Controls)}
	count, images, baselines := map[string]int{}, map[string]bool{}, map[string]bool{}
	for _, n := range v.Nodes {
		count[n.Verdict]++
		images[n.RootHash+n.ImageVersion], baselines[n.Baseline] = true, true
		if n.Problem != "" {
			b.Unreadable++
		}
		b.note(n)
	}
	b.Images, b.Baselines = len(images), len(baselines)
	b.Failed, b.Unchecked, b.Silent = count[Fail], count[Unknown]-b.Unreadable, count[Silent]
	b.NotPassing = b.Nodes - count[Pass]
	start := 0.0
	for _, verdict := range []string{Pass, Silent, Unknown, Fail} {
		if n := count[verdict]; n > 0 {
			width := 100 * float64(n) / float64(b.Nodes)
			b.Shares = append(b.Shares, share{verdict, n, start, width})
			b.Worst, start = verdict, start+width
		}
	}
	if b.Worst == Pass && b.Unready+b.Outdated+b.Unsupported > 0 {
		b.Worst = Unknown
	}
	b.Open = v.openControls()
	return b
}

// note counts what the node's verdict does not show.
func (b *banner) note(n Node) {
	if n.Join != "" && n.Join != "ready" {
		b.Unready++
	}
	if !n.Verified.IsZero() && b.At.Sub(n.Verified) > 24*time.Hour {
		b.Outdated++
	}
	if n.Server != nil && n.Server.Support == report.SupportEnded {
		b.Unsupported++
	}
	if n.Container {
		b.Warning = containerWarning
	}
}

// openControls counts the controls that are not applicable, pending or waived on some node.
func (v *view) openControls() []string {
	var counts []string
	for _, outcome := range []control.Outcome{control.NotApplicable, control.Pending, control.Waived} {
		ids := map[string]bool{}
		for _, n := range v.Nodes {
			for id, o := range n.Outcomes {
				if o == outcome {
					ids[id] = true
				}
			}
		}
		if len(ids) > 0 {
			counts = append(counts, fmt.Sprintf("%d %s", len(ids), strings.ToLower(page.Word(outcome))))
		}
	}
	return counts
}

func (v *view) title() string {
	nodes := page.Plural(len(v.Nodes), "node", "nodes")
	switch {
	case len(v.Clusters) > 1:
		return nodes + " in " + page.Plural(len(v.Clusters), "cluster", "clusters")
	case len(v.Clusters) == 1 && v.Clusters[0].Name != "":
		return nodes + " of " + v.Clusters[0].Name
	}
	return nodes
}

type cluster struct {
	Name       string
	Nodes      []*Node
	NotPassing int
	Variants   []variant
}

// clusters groups the nodes, and sorts the groups by name.
func (f *Fleet) clusters() []cluster {
	byName := map[string]cluster{}
	for i := range f.Nodes {
		n := &f.Nodes[i]
		c := byName[n.Cluster]
		c.Name, c.Nodes = n.Cluster, append(c.Nodes, n)
		if n.Verdict != Pass {
			c.NotPassing++
		}
		byName[n.Cluster] = c
	}
	return slices.SortedFunc(maps.Values(byName), func(a, b cluster) int {
		return cmp.Or(natural(a.Name, b.Name), cmp.Compare(a.Name, b.Name))
	})
}

// variant is an image and a baseline, with the nodes that run them.
type variant struct {
	Image, RootHash, Baseline string
	Nodes                     names
}

// variants groups nodes by what they run, the newest version first.
func (v *view) variants(nodes []*Node) []variant {
	type key struct{ image, version, root, baseline string }
	groups := map[key][]*Node{}
	for _, n := range nodes {
		k := key{n.Image, n.ImageVersion, n.RootHash, n.Baseline}
		groups[k] = append(groups[k], n)
	}
	var list []variant
	for _, k := range slices.SortedFunc(maps.Keys(groups), func(a, b key) int {
		return cmp.Or(natural(b.version, a.version), cmp.Compare(a.root, b.root), cmp.Compare(a.baseline, b.baseline),
			cmp.Compare(a.image, b.image))
	}) {
		list = append(list, variant{strings.TrimSpace(k.image + " " + k.version), k.root, k.baseline, v.names(groups[k])})
	}
	return list
}
