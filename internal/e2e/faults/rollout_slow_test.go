//go:build slow

package faults

import (
	"context"
	"crypto/tls"
	"errors"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/operate/vaultclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// rollOut starts a rollout, which gives up or is interrupted soon. Others may be running.
func rollOut(s *storm, _ *machine, d time.Duration) {
	s.rolled = true
	s.background.Go(func() {
		ctx, cancel := context.WithTimeout(s.t.Context(), 2*d)
		defer cancel()
		_ = s.roll(ctx, d) // the events have its error
	})
}

// roll runs `imagebuild rollout` with the policy of the manual.
func (s *storm) roll(ctx context.Context, patience time.Duration) error {
	// An attempt to remove a member begins after the last line that is not part of it.
	attempt := time.Now()
	r := &rollout.Rollout{
		Cluster: s.source(), Target: rollout.Target{Root: newRoot, Version: newRoot}, Timeout: patience, Interval: time.Second,
		Print: func(line string) {
			s.locked(func() {
				s.note("rollout: %s", line)
				words := strings.Fields(line)
				switch {
				case words[0] == "removing":
					s.recorded = true
					if m := s.machine(words[1]); m.leaving == 0 {
						m.asked = attempt
					}
				case !strings.HasSuffix(line, "stepping down"):
					attempt = time.Now()
				}
			})
		},
		Replace: func(_ context.Context, gone rollout.Member) error {
			s.locked(func() {
				if m := s.machine(gone.ID); !m.destroyed {
					s.count("replacements")
					if m.destroy(); s.addFirst {
						s.desired--
					}
				}
			})
			return nil
		},
	}
	if s.addFirst {
		r.Add = func(_ context.Context, members int) error {
			s.locked(func() { s.desired = max(s.desired, members) })
			return nil
		}
	}
	s.locked(func() {
		// A retirement may have taken a member before the first rollout. Later ones must know the size by themselves.
		if !s.recorded {
			r.Size = s.size
		}
	})
	err := r.Apply(ctx)
	s.locked(func() {
		if s.note("the rollout has ended: %v", err); err == nil {
			s.recorded = false
		}
	})
	return err
}

// source reaches the API at the cluster's name, and with balancerOnly nowhere else.
func (s *storm) source() *rollout.Source {
	transport := s.transport()
	client, err := api.NewClient(&api.Config{Address: "https://" + clusterHost + ":8200", HttpClient: &http.Client{Transport: vaultclient.EitherName(transport, clusterHost)}})
	must.Do(err)
	client.SetToken(s.rolloutToken)
	return &rollout.Source{Client: client, Agents: &http.Client{Transport: vaultclient.EitherName(transport, clusterHost)}, APIPort: 8200, AgentPort: 9810}
}

// transport contains the load balancer, which passes each connection to any voter that runs.
func (s *storm) transport() *http.Transport {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		switch host, port, _ := net.SplitHostPort(address); {
		case host == clusterHost:
			var targets []*machine
			s.locked(func() {
				targets = slices.DeleteFunc(s.existing(), func(m *machine) bool { return !m.down.IsZero() || m.stopped || !slices.Contains(s.voters, m.id) })
			})
			if len(targets) == 0 {
				return nil, errors.New("the load balancer has no healthy target")
			}
			address = net.JoinHostPort(targets[rand.N(len(targets))].address, port)
		case port == "8200" && s.balancerOnly:
			time.Sleep(30 * time.Second)
			return nil, errors.New("a firewall drops the packets")
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	return &http.Transport{DialContext: dial, TLSClientConfig: &tls.Config{RootCAs: certificates.Pool(s.ca.PEM)}}
}
