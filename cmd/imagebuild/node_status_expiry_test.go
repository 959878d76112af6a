package main

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

func TestStatusShowsWhatExpiresOnceForTheCluster(t *testing.T) {
	site := operatortest.NewSite(t)
	t.Setenv(nodeclient.FileVariable, site.ContextFile(site.Issue(operator.Reader)))
	t.Setenv(nodeclient.ContextVariable, "test")
	in := func(days time.Duration) time.Time { return time.Now().Add(days*expiry.Day + time.Hour) }
	ca := expiry.Entry{Kind: expiry.CA, Name: "tls.ca", Subject: "CN=\x1b[2J", Remedy: "change it"}.Until(time.Time{}, in(60))
	cert := expiry.Entry{Kind: expiry.Certificate, Name: "tls.cert", Renews: true}
	start := func(id string, entries ...expiry.Entry) string {
		return site.Start(id, worker.Handlers{operator.Status: func(_ context.Context, c *worker.Call) (any, error) {
			return operator.NodeStatus{Node: c.Node, Image: operator.Image{FeatureLevel: feature.Current},
				Time: time.Now(), Expiry: entries, Shares: operator.SharesStatus{
					Ceremonies: []operator.CeremonyStatus{{Purpose: "rekey", Stage: "proving", Progress: 1, Required: 2}},
				}}, nil
		}}).Address
	}
	a := start("node-a", ca, cert.Until(time.Time{}, in(3)))
	opaque := expiry.Entry{Name: "seal.credentials", Unknown: "only its provider knows", Expected: true}
	b := start("node-b", ca, cert.Until(time.Time{}, in(300)), opaque, expiry.Entry{Name: "logs.ca"}.ExpiryUnknown("not found"))
	noAgent := start("node-c")
	for arguments, counts := range map[string]map[string]int{
		"": {
			"tls.ca": 1, "on all 2 nodes expires in 60 days": 1, "remedy: change it": 1, "tls.cert": 1,
			"tls.cert on " + a + " is overdue for its renewal, and expires in 3 days": 1, "context.certificate": 0,
			"a rekey is in the stage proving, with 1 of 2 shares: see `imagebuild rekey status`\n": 2,
		},
		"-n " + noAgent:          {"no date is known for logs.ca;": 1},
		"--expiry":               {"\nseal.credentials": 1, "\ntls.ca": 1, "\ntls.cert": 2, "\ncontext.certificate": 1},
		"--format json":          {`"state": "warning"`: 2, `"renews_itself": true`: 2, `"context_expiry"`: 1},
		"--expiry -n " + noAgent: {"all 3 nodes": 0, "its agent is not running": 1},
	} {
		code, stdout, stderr := cli(strings.Fields("node status -n " + a + " -n " + b + " " + arguments)...)
		counts["\x1b"] = 0
		for text, want := range counts {
			if code != exitOK || strings.Count(stdout, text) != want {
				t.Errorf("%q: want %q %d times, got exit status %d:\n%s%s", arguments, text, want, code, stdout, stderr)
			}
		}
	}
}
