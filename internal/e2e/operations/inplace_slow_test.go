//go:build slow

package operations

import (
	"context"
	"crypto/tls"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/apiclient"
	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/slotwriter/slotwritertest"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/testkit/writertest"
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

func (s *site) rollOutInPlace(t *testing.T) {
	before := s.survey(false)
	writer := s.startWriter(t)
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
		s.machines[i].CloseGate(bad.RootHash)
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
	writer.Finish(t)
}

// startWriter turns to the next server after each failure.
func (s *site) startWriter(t *testing.T) *writertest.Writer {
	s.Write(s.servers[0], token, "sys/mounts/"+writertest.Engine, map[string]any{"type": "kv-v2"})
	var turn atomic.Int32
	return writertest.Start(t, writertest.Options{Pause: 100 * time.Millisecond, Connect: func() *api.Client {
		return writertest.Direct("https://"+host(int(turn.Add(1))%3)+":8200", "", s.ca.PEM, string(token))
	}})
}
