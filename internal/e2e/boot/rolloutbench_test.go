//go:build boot && slow

package boot

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
)

// BenchmarkRollout replaces a cluster of three with another image. The floor is the sum of the new nodes' times from power on until they are
// unsealed, for which they need the cluster's data.
func BenchmarkRollout(b *testing.B) {
	if err := bake(b.Context(), recipe{name: "rollout", version: "2.0.0"}); err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		c := newCluster(b, imagelab.ClusterOptions{Nodes: 3, Seal: imagelab.SealTransit, PerformanceMultiplier: 3})
		if err := c.Up(b.Context()); err != nil {
			b.Fatal(err)
		}
		var floor atomic.Int64
		var boots sync.WaitGroup
		r := rolloutTo(b, c, "rollout", func(name string) {
			boots.Go(func() {
				if awaitSeal(b.Context(), c, name, isUnsealed) == nil {
					floor.Add(int64(c.Node(name).Uptime()))
				}
			})
		})
		started := time.Now()
		r.Print = func(line string) { b.Logf("%3.0f s  %s", time.Since(started).Seconds(), line) }
		if err := r.Apply(b.Context()); err != nil {
			b.Fatal(err)
		}
		took := time.Since(started)
		boots.Wait()
		benchtest.Report(b, benchtest.Row{What: "in guests: replace a cluster of three", Took: took, Peer: "three boots and catch-ups", PeerTook: time.Duration(floor.Load())})
	}
}

// rolloutTo returns a rollout to another image, which calls started for each new machine.
func rolloutTo(t testing.TB, c *imagelab.Cluster, name string, started func(node string)) *rollout.Rollout {
	t.Helper()
	dir := filepath.Join(workDir, name)
	manifest, err := imagelab.ReadManifest(filepath.Join(dir, image.ManifestName))
	if err != nil {
		t.Fatal(err)
	}
	return &rollout.Rollout{
		Cluster: sourceOf(t, c), Target: rollout.Target{Root: manifest.RootHash, Version: manifest.Version}, Size: 3,
		Timeout: c.Options().Timeout, Settle: 30 * time.Second, Interval: 2 * time.Second,
		Print: func(line string) { t.Log(line) },
		Replace: func(ctx context.Context, gone rollout.Member) error {
			i := slices.IndexFunc(c.Members(), func(m *imagelab.Member) bool {
				return slices.Contains([]string{m.Lease().Host(), m.Lease().Address.String()}, gone.Host)
			})
			if i < 0 {
				return fmt.Errorf("no machine has the host name %s", gone.Host)
			}
			name := c.Members()[i].Name()
			if err := c.Kill(name); err != nil {
				return err
			}
			if err := c.Erase(name); err != nil {
				return err
			}
			if err := c.UseImage(name, filepath.Join(dir, "disk.raw")); err != nil {
				return err
			}
			defer started(name)
			return c.SwitchOn(t.Context(), name)
		},
	}
}

// sourceOf connects to the nodes at their addresses on the lab's network.
func sourceOf(t testing.TB, c *imagelab.Cluster) *rollout.Source {
	t.Helper()
	hosts := map[string]netip.Addr{}
	for _, m := range c.Members() {
		hosts[m.Lease().Host()] = m.Lease().Address
	}
	transport := func() *http.Transport {
		return &http.Transport{TLSClientConfig: c.Authority().ClientTLS(), DisableKeepAlives: true, DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			host, port, err := net.SplitHostPort(address)
			if err != nil {
				return nil, err
			}
			number, err := strconv.ParseUint(port, 10, 16)
			if err != nil {
				return nil, err
			}
			to, known := hosts[host]
			if !known {
				if to, err = netip.ParseAddr(host); err != nil {
					return nil, fmt.Errorf("no such host: %s, only %v", host, slices.Sorted(maps.Keys(hosts)))
				}
			}
			return c.Network().Dial(ctx, netip.AddrPortFrom(to, uint16(number)))
		}}
	}
	config := vault.DefaultConfig()
	config.Address, config.HttpClient = fmt.Sprintf("https://%s:%d", c.Members()[0].Lease().Host(), c.Services().API), &http.Client{Transport: transport()}
	client, err := vault.NewClient(config)
	if err != nil {
		t.Fatal(err)
	}
	client.SetMaxRetries(0)
	client.SetToken(string(c.Keys().RootToken.Reveal()))
	return &rollout.Source{Client: client, Agents: &http.Client{Transport: transport()}, APIPort: c.Services().API, AgentPort: c.Services().Telemetry}
}
