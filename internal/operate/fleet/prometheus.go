package fleet

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/api"
	"github.com/prometheus/common/model"

	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/catalogue/control"
)

// Prometheus is a Prometheus server that scrapes the agents.
type Prometheus struct {
	URL    string
	Job    string            // job of the agents: "strongroom"
	Window time.Duration     // length of the history
	Client http.RoundTripper // nil: default
}

// points is the number of samples in the history.
const points = 240

// Query queries the current state of the nodes and their drift within the window. Drift that was over between two samples is found by the agents'
// counters.
func (p Prometheus) Query(ctx context.Context, now time.Time, known map[string]Control) (*Fleet, error) {
	where, err := url.Parse(p.URL)
	if err != nil || where.Host == "" || where.Scheme != "http" && where.Scheme != "https" {
		return nil, fmt.Errorf("invalid URL of Prometheus %q: want for example https://prometheus.example.net:9090", p.URL)
	}
	if where.User != nil {
		return nil, fmt.Errorf("the URL of Prometheus contains a password, which other processes can read: use --http-config instead")
	}
	transport := cmp.Or(p.Client, proxy.FromEnvironment(api.DefaultRoundTripper.(*http.Transport).Clone()))
	client, err := api.NewClient(api.Config{Address: p.URL, RoundTripper: limitedTransport{transport, maxResponse}})
	if err != nil {
		return nil, fmt.Errorf("cannot query Prometheus: %w", err)
	}
	step := (p.Window / points).Round(time.Second)
	q := &queries{ctx: ctx, client: client, job: p.Job, at: now.UTC().Truncate(time.Second), window: p.Window, step: max(step, time.Second)}
	f := &Fleet{Source: "Prometheus at " + where.Host, At: q.at, Since: q.at.Add(-p.Window), Step: q.step}

	names := q.nodes(f)
	if q.err == nil && len(f.Nodes) == 0 {
		return nil, fmt.Errorf("prometheus at %s has no targets of the job %q: set the job of the agents with --job", where.Host, p.Job)
	}
	q.outcomes(f, names)
	q.spans(f, names)
	f.Coverage = q.coverage()
	if q.err != nil {
		return nil, fmt.Errorf("cannot query Prometheus: %w", q.err)
	}
	f.describe(known)
	f.sort()
	return f, nil
}

// queries runs queries until the first error.
type queries struct {
	ctx          context.Context
	client       api.Client
	job          string
	at           time.Time
	window, step time.Duration
	err          error
}

// metric returns the selector of a metric of the agents.
func (q *queries) metric(name string, matchers ...string) string {
	return fmt.Sprintf("%s{%s}", name, strings.Join(append([]string{fmt.Sprintf("job=%q", q.job)}, matchers...), ","))
}

// status selects the outcomes of controls.
func (q *queries) status(matchers ...string) string {
	return q.metric("hostcheck_check_status", matchers...)
}

func (q *queries) now(expression string) (vector model.Vector) {
	q.run("query", url.Values{"query": {expression}, "time": {unixTime(q.at)}}, &vector)
	return vector
}

func (q *queries) history(expression string) (matrix model.Matrix) {
	q.run("query_range", url.Values{
		"query": {expression},
		"start": {unixTime(q.at.Add(-q.window))},
		"end":   {unixTime(q.at)},
		"step":  {strconv.Itoa(int(q.step.Seconds()))},
	}, &matrix)
	return matrix
}

func unixTime(t time.Time) string { return strconv.FormatInt(t.Unix(), 10) }

func (q *queries) run(endpoint string, form url.Values, result any) {
	if q.err != nil {
		return
	}
	if err := ask(q.ctx, q.client, endpoint, form, result); err != nil {
		q.err = fmt.Errorf("%s: %w", form.Get("query"), err)
	}
}

// nodes adds the nodes, and returns their names by instance.
func (q *queries) nodes(f *Fleet) map[model.LabelValue]string {
	found := map[model.LabelValue]*Node{}
	for _, s := range q.now(q.metric("up")) {
		n := &Node{Verdict: Silent, Outcomes: map[string]control.Outcome{}}
		if s.Value == 1 {
			n.Verdict = Unknown // until there is a report
		}
		found[s.Metric["instance"]] = n
	}
	// about reads an info metric. For an agent that is down it uses the last value, if that is unambiguous.
	about := func(set func(*Node, model.Metric), name string) {
		before := map[model.LabelValue][]model.Metric{}
		for _, s := range q.now(fmt.Sprintf("last_over_time(%s[%s])", q.metric(name), model.Duration(q.window))) {
			before[s.Metric["instance"]] = append(before[s.Metric["instance"]], s.Metric)
		}
		for instance, list := range before {
			if n := found[instance]; n != nil && n.Verdict == Silent && len(list) == 1 {
				set(n, list[0])
			}
		}
		for _, s := range q.now(q.metric(name)) {
			if n := found[s.Metric["instance"]]; n != nil {
				set(n, s.Metric)
			}
		}
	}
	about(func(n *Node, m model.Metric) { n.Name, n.Cluster = string(m["node_id"]), string(m["cluster"]) }, "hostcheck_node_info")
	about(func(n *Node, m model.Metric) {
		n.Image, n.ImageVersion, n.RootHash = string(m["name"]), string(m["version"]), string(m["root_hash"])
	}, "hostcheck_image_info")
	about(func(n *Node, m model.Metric) { n.Baseline = string(m["digest"]) }, "hostcheck_baseline_info")

	each := func(expression string, set func(*Node, *model.Sample)) {
		for _, s := range q.now(expression) {
			if n := found[s.Metric["instance"]]; n != nil && n.Verdict != Silent {
				set(n, s)
			}
		}
	}
	each(q.metric("hostcheck_verdict")+" == 1", func(n *Node, s *model.Sample) {
		if v := string(s.Metric["hostcheck_verdict"]); rank(v) >= 0 && v != Silent {
			n.Verdict = v
		}
	})
	each(q.metric("hostcheck_stage")+" == 1", func(n *Node, s *model.Sample) { n.Stage = string(s.Metric["hostcheck_stage"]) })
	each(q.metric("hostcheck_join_state")+" == 1", func(n *Node, s *model.Sample) { n.Join = string(s.Metric["hostcheck_join_state"]) })
	each(q.metric("hostcheck_gate_open")+" == 0", func(n *Node, s *model.Sample) { n.GateClosed = true })
	each(q.status(`check="tenancy-lab-only"`), func(n *Node, s *model.Sample) { n.Container = true })
	each(q.metric("hostcheck_last_run_timestamp_seconds"), func(n *Node, s *model.Sample) {
		n.Verified = time.Unix(int64(s.Value), 0).UTC()
	})
	each(q.status(`hostcheck_check_status!="pass"`)+" == 1", func(n *Node, s *model.Sample) {
		var o control.Outcome
		_ = o.UnmarshalText([]byte(s.Metric["hostcheck_check_status"])) // an unsupported outcome becomes unknown
		n.Outcomes[string(s.Metric["check"])] = o
	})

	names, taken := map[model.LabelValue]string{}, map[string]bool{}
	for _, instance := range slices.Sorted(maps.Keys(found)) {
		n := found[instance]
		n.Name = cmp.Or(n.Name, string(instance))
		if taken[n.Name] { // two machines with the same node id
			n.Name += " at " + string(instance)
		}
		taken[n.Name] = true
		names[instance] = n.Name
		f.Nodes = append(f.Nodes, *n)
	}
	return names
}

// outcomes adds the controls, and the passed outcomes of those that do not pass on some node.
func (q *queries) outcomes(f *Fleet, names map[model.LabelValue]string) {
	for _, s := range q.now("group by (check) (" + q.status() + ")") {
		f.Controls = append(f.Controls, Control{ID: string(s.Metric["check"])})
	}
	sore, byName := map[string]bool{}, map[string]*Node{}
	for i := range f.Nodes {
		byName[f.Nodes[i].Name] = &f.Nodes[i]
		for id, o := range f.Nodes[i].Outcomes {
			if needsAttention(o) && control.ValidID(id) {
				sore[id] = true
			}
		}
	}
	if len(sore) == 0 {
		return
	}
	ids := strings.Join(slices.Sorted(maps.Keys(sore)), "|")
	for _, s := range q.now(q.status(`hostcheck_check_status="pass"`, fmt.Sprintf("check=~%q", ids)) + " == 1") {
		if n := byName[names[s.Metric["instance"]]]; n != nil && n.Verdict != Silent {
			n.Outcomes[string(s.Metric["check"])] = control.Pass
		}
	}
}

// spans adds the drift, and the times in which agents were down.
func (q *queries) spans(f *Fleet, names map[model.LabelValue]string) {
	name := func(m model.Metric) string {
		return cmp.Or(names[m["instance"]], string(m["instance"])) // a removed node only has its instance
	}
	for _, s := range q.history(q.status(`hostcheck_check_status=~"fail|unknown"`) + " == 1") {
		var o control.Outcome
		_ = o.UnmarshalText([]byte(s.Metric["hostcheck_check_status"]))
		f.Spans = append(f.Spans, q.merge(s.Values, Span{Node: name(s.Metric), Control: string(s.Metric["check"]), Outcome: o})...)
	}
	for _, s := range q.history(q.metric("up") + " == 0") {
		f.Spans = append(f.Spans, q.merge(s.Values, Span{Node: name(s.Metric)})...)
	}
	seen := map[[2]string]bool{}
	for _, s := range f.Spans {
		seen[[2]string{s.Node, s.Control}] = true
	}
	for _, s := range q.now(fmt.Sprintf("increase(%s[%s]) > 0", q.metric("hostcheck_drift_total"), model.Duration(q.window))) {
		if key := [2]string{name(s.Metric), string(s.Metric["check"])}; !seen[key] {
			f.Brief = append(f.Brief, Brief{key[0], key[1], max(1, int(math.Round(float64(s.Value))))})
		}
	}
}

// coverage says since when Prometheus has samples of the agents, which may be later than the start of the window.
func (q *queries) coverage() string {
	for _, s := range q.history("count(" + q.metric("hostcheck_verdict") + ")") {
		if len(s.Values) > 0 {
			return "The first sample in this time is of " + when(s.Values[0].Timestamp.Time()) + ". Drift while a node was not scraped is not known."
		}
	}
	return "Prometheus has no samples of this time, so drift is not known."
}

// merge joins consecutive samples to spans.
func (q *queries) merge(moments []model.SamplePair, like Span) []Span {
	var spans []Span
	for _, m := range moments {
		at := m.Timestamp.Time().UTC()
		end := at.Add(q.step)
		if end.After(q.at) {
			end = q.at
		}
		if n := len(spans); n > 0 && !at.After(spans[n-1].To.Add(q.step/2)) {
			spans[n-1].To = end
			continue
		}
		like.From, like.To = at, end
		spans = append(spans, like)
	}
	return spans
}
