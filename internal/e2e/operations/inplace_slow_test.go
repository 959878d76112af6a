//go:build slow

package operations

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/apiclient"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/slotwriter/slotwritertest"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

// rollOut upgrades the cluster in place. It is interrupted when a node reports a sentence that contains until.
func (s *site) rollOut(image *slotwritertest.Image, until string) (rebooted []string, _ error) {
	ctx, interrupt := context.WithCancel(s.t.Context())
	defer interrupt()
	runner := s.Runner
	runner.Progress = func(n *nodeclient.Node, sentence string) {
		s.Progress(n, sentence)
		if strings.HasPrefix(sentence, "rebooting into") {
			rebooted = append(rebooted, strings.TrimSuffix(n.Address, ":9811"))
		}
		if until != "" && strings.Contains(sentence, until) {
			interrupt()
		}
	}
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: certificates.Pool(s.ca.PEM)}}
	vaultclient.OfferOperator(transport, s.sessions[operator.Operator].Certificate())
	web := &http.Client{Transport: transport}
	servers, err := apiclient.New("https://"+host(0)+":8200", transport)
	must.NoError(s.t, err)
	servers.SetToken(string(token))
	err = (&rollout.Rollout{
		Cluster: &rollout.Source{Client: servers, Agents: web, APIPort: 8200, AgentPort: 9810},
		Target:  rollout.Target{Root: image.RootHash, Version: image.Version},
		InPlace: rollout.NodeSlots{Session: s.sessions[operator.Operator], Runner: runner, Request: nodeops.Upgrade{Image: image.Parts()}},
		Timeout: world.Patience, Settle: world.Patience, Interval: time.Second,
		Print: func(line string) { s.t.Log(time.Now().Format(time.TimeOnly), line) },
	}).Apply(ctx)
	return rebooted, err
}

// keepWriting writes to one server after the other. finish stops that, and reads each acknowledged write.
func (s *site) keepWriting() (finish func() int) {
	ctx, stop := context.WithCancel(s.t.Context())
	var writing sync.WaitGroup
	var acknowledged []string
	writing.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			path := fmt.Sprint("strongroom/data/written/", i)
			limited, cancel := context.WithTimeout(ctx, 5*time.Second)
			if s.servers[i%3].Write(limited, path, token, map[string]any{"data": map[string]int{"i": i}}, nil) == nil {
				acknowledged = append(acknowledged, path)
			}
			cancel()
			time.Sleep(100 * time.Millisecond)
		}
	})
	return func() int {
		stop()
		writing.Wait()
		for _, path := range acknowledged {
			eventually.Succeeds(s.t, path+" can be read", world.Patience, func() error { return s.servers[0].Read(s.t.Context(), path, token, nil) })
		}
		return len(acknowledged)
	}
}

func TestRolloutInPlaceKeepsWritesAndIDsAndStopsAtAFallback(t *testing.T) {
	s := newSlottedSite(t)
	if s == nil {
		return
	}
	before, finish := s.survey(false), s.keepWriting()
	good, bad := world.NewUpgrade(t, "2.0", 6<<20), world.NewUpgrade(t, "3.0", 4<<20)

	// The first run is interrupted while a node reboots, and the second one finishes its work.
	active, _ := s.roles()
	first, err := s.rollOut(good, "rebooting into")
	if len(first) != 1 {
		t.Fatalf("%v have rebooted: %v", first, err)
	}
	for _, m := range s.survey(false) {
		if slots := m.Result.Slots; m.Node.Address != first[0]+":9811" && (slots == nil || slots.Staged == nil) {
			t.Errorf("%s reboots before %s has staged the image", first, m.Node.Address)
		}
	}
	rest, err := s.rollOut(good, "")
	must.NoError(s.t, err)
	if all := append(first, rest...); len(all) != 3 || all[2] != host(active) {
		t.Errorf("%v have rebooted, and %s was active", all, host(active))
	}

	for i := range 3 {
		s.closeGate(i, bad)
	}
	active, _ = s.roles()
	tried, err := s.rollOut(bad, "")
	s.requireError(err, operator.Failed, "has fallen back from node 3.0")
	if !strings.Contains(hints.Render(err), "node-not-held") || len(tried) != 1 || slices.Contains(tried, host(active)) {
		t.Errorf("%v have rebooted, and %s was active: %v", tried, host(active), err)
	}
	s.requireWhole()
	tried, err = s.rollOut(bad, "")
	if s.requireError(err, operator.Refused, "has failed on this node before"); len(tried) > 0 {
		t.Errorf("%v have rebooted again", tried)
	}

	for i, m := range s.survey(false) {
		if must.NoError(s.t, m.Err); m.Result.NodeID != before[i].Result.NodeID || m.Result.Slots.Running != good.RootHash || s.starts(i) > 3 {
			t.Errorf("%s is now %s, runs %s, and has started its server %d times", before[i].Result.NodeID, m.Result.NodeID,
				m.Result.Slots.Running, s.starts(i))
		}
	}
	if n := finish(); n == 0 {
		t.Error("no write was acknowledged")
	} else {
		s.Summary(fmt.Sprintf("all %d acknowledged writes can be read", n))
	}
}
