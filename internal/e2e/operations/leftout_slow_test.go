//go:build slow

package operations

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

// outlastSecondCluster lets the members that were left out return first. A firewall of the site keeps them from the
// recovered node's agent.
func (s *site) outlastSecondCluster(t *testing.T) {
	const recovered, afterRecovery = 0, "strongroom/data/after"
	leftOut := []int{1, 2}
	value := map[string]any{"data": map[string]string{"a": "b"}}
	for _, i := range leftOut {
		s.machines[i].Kill()
	}
	s.recover(nodeops.Request{Action: messages.SetPeers})
	s.Write(s.servers[recovered], token, afterRecovery, value)
	s.machines[recovered].Kill()

	for _, i := range leftOut {
		s.machines[i].Start()
	}
	// Their longer log and later term would win against the recovered node.
	for n := range 20 {
		s.Write(s.servers[leftOut[0]], token, fmt.Sprint("strongroom/data/second-", n), value)
	}
	s.Write(s.servers[leftOut[0]], token, "sys/step-down", nil)
	for _, i := range leftOut {
		s.Drop(fmt.Sprint("node-", i+1), "tcp sport 9810")
	}
	s.machines[recovered].Start()
	read := func() error { return s.servers[recovered].Read(t.Context(), afterRecovery, token, nil) }
	eventually.Succeeds(t, "the recovered node serves its own data", world.Patience, read)
	time.Sleep(15 * time.Second) // The other leader tries to reach it meanwhile.
	must.NoError(t, read())

	for _, i := range leftOut {
		s.Drop(fmt.Sprint("node-", i+1), "")
	}
	eventually.True(t, "the second cluster has stopped", world.Patience, func() bool {
		now := s.survey(false)
		return !slices.ContainsFunc(leftOut, func(i int) bool { return !now[i].Result.Held || now[i].Result.Condition != cluster.Down })
	})
	_, err := nodeops.NewPlan(s.survey(true), nodeops.Request{Action: messages.SetPeers})
	if err == nil || !strings.Contains(hints.Render(err), "of its log entries") {
		t.Fatalf("got %v, want a refusal that counts the writes of the second cluster", err)
	}
	s.recover(nodeops.Request{Action: messages.SetPeers, Keep: s.admin[recovered].Address})
	s.requireWhole()
	must.NoError(t, read())
}

const bucketAddress = world.Hub + ":9000"

// useBucket gives the nodes a bucket for their backups.
func useBucket(s *site) {
	const sink = `sink "s3" {
    endpoint   = "https://` + bucketAddress + `"
    bucket     = "backups"
    access_key = "credential:strongroom.snapshot.access"
    secret_key = "credential:strongroom.snapshot.secret"
  }`
	s.credentials = map[string][]byte{
		node.CredentialConfig:        []byte(strings.Replace(config, `sink "file" {}`, sink, 1)),
		"strongroom.snapshot.access": []byte("access"),
		"strongroom.snapshot.secret": []byte("secret"),
	}
	backend := s3mem.New()
	must.NoError(s.t, backend.CreateBucket("backups"))
	pair := must.Get(tls.X509KeyPair(s.ca.Issue(certtest.Today(), world.Hub)))
	listener := must.Get(tls.Listen("tcp", bucketAddress, &tls.Config{Certificates: []tls.Certificate{pair}}))
	s.t.Cleanup(func() { listener.Close() })
	go http.Serve(listener, gofakes3.New(backend).Server())
}

// Two zones return while the recovered node is off, so only the bucket can tell their members about the recovery.
func TestLeftOutMembersStayDownWithoutReachingAnother(t *testing.T) {
	s := newSite(t, servertest.Variable(), useBucket)
	if s == nil {
		return
	}
	leftOut := s.machines[1:]
	for _, m := range leftOut {
		m.Kill()
	}
	s.recover(nodeops.Request{Action: messages.SetPeers})
	s.machines[0].Kill()

	for _, m := range leftOut {
		m.Start()
	}
	for i, m := range leftOut {
		eventually.True(t, fmt.Sprint("node ", i+2, " has decided"), world.Patience, func() bool {
			return strings.Contains(m.Journal("--boot", "--unit=hostcheck-return.service"), "Finished")
		})
		if journal := m.Journal("--boot", "--unit=hostcheck-return.service"); !strings.Contains(journal, "its server stays down") {
			t.Errorf("node %d may start its server:\n%s", i+2, journal)
		}
	}

	s.machines[0].Start()
	eventually.Succeeds(t, "the recovered node serves", world.Patience, func() error {
		return s.servers[0].Read(t.Context(), "strongroom/data/proof", token, nil)
	})
	for _, member := range s.survey(false)[1:] {
		if !member.Result.Held || member.Result.Condition != cluster.Down {
			t.Errorf("a member that was left out is %s", member.Result.Condition)
		}
	}
}
