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
	"strings"
	"sync"
	"testing"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/lab"
	"github.com/strongroom/strongroom/internal/operate/rollout"
)

// TestRollout replaces three nodes with another image during writes: no acknowledged write is lost, two nodes are always up, and the active node is replaced last. A
// rollout of an image that does not pass stops at the first node.
func TestRollout(t *testing.T) {
	c := newCluster(t, lab.ClusterOptions{Nodes: 3, Seal: lab.SealTransit, PerformanceMultiplier: 3})
	if err := bake(t.Context(), recipe{name: "next", version: "2.0.0", drift: []overlay.Fragment{{Path: "/usr/share/doc/next", Content: []byte("another image\n")}}}); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 90*time.Minute)
	defer cancel()
	if err := c.Up(ctx); err != nil {
		t.Fatal(err)
	}
	requireReady(t, ctx, c, allThree...)
	if err := clientOf(t, c, "node-1").Sys().MountWithContext(ctx, "writes", &vault.MountInput{Type: "kv"}); err != nil {
		t.Fatal(err)
	}
	active, before := leaderOf(t, ctx, c), idsOf(t, ctx, c)

	writing, stop := context.WithCancel(ctx)
	defer stop()
	written := make(chan []int)
	go func() { written <- writeUntil(writing, c) }()
	replaced, fewest, err := roll(t, ctx, c, "next")
	stop()
	acknowledged := <-written
	if err != nil {
		t.Fatal(err)
	}
	if len(replaced) != 3 || replaced[2] != active {
		t.Errorf("replaced %v, and %s was active", replaced, active)
	}
	if fewest < 2 {
		t.Errorf("only %d voters were up at some moment", fewest)
	}
	requirePeers(t, ctx, c, allThree...)
	for name, id := range idsOf(t, ctx, c) {
		if id == before[name] {
			t.Errorf("%s still has the id %s", name, id)
		}
	}
	client := clientOf(t, c, leaderOf(t, ctx, c))
	for _, i := range acknowledged {
		if secret, err := client.Logical().ReadWithContext(ctx, fmt.Sprintf("writes/%d", i)); err != nil || secret == nil {
			t.Fatalf("write %d of %d was acknowledged and is lost: %v", i, len(acknowledged), err)
		}
	}
	t.Logf("%d writes were acknowledged, and none is lost", len(acknowledged))

	variant(t, "failing", sysctlFault("fs.protected_fifos", "0"))
	replaced, _, err = roll(t, ctx, c, "failing")
	if err == nil || !strings.Contains(err.Error(), "links-protected") || len(replaced) != 1 {
		t.Errorf("replaced %v, and %v; want the first node's control", replaced, err)
	}
}

// roll replaces the nodes with another image. It returns the names of the replaced nodes in order, and the smallest number of voters that were up.
func roll(t *testing.T, ctx context.Context, c *lab.Cluster, name string) (replaced []string, fewest int, err error) {
	t.Helper()
	r := rolloutTo(t, c, name, func(node string) { replaced = append(replaced, node) })
	source := &watched{API: r.Cluster, lab: c, fewest: 3}
	r.Cluster = source
	err = r.Run(ctx)
	return replaced, source.fewest, err
}

// rolloutTo returns a rollout to another image, which calls started for each new machine.
func rolloutTo(t testing.TB, c *lab.Cluster, name string, started func(node string)) *rollout.Rollout {
	t.Helper()
	dir := filepath.Join(workDir, name)
	manifest, err := lab.ReadManifest(filepath.Join(dir, image.ManifestName))
	if err != nil {
		t.Fatal(err)
	}
	return &rollout.Rollout{
		Cluster: sourceOf(t, c), Target: rollout.Target{Root: manifest.RootHash, Version: manifest.Version}, Size: 3,
		Timeout: c.Options().Timeout, Settle: 30 * time.Second, Interval: 2 * time.Second,
		Print: func(line string) { t.Log(line) },
		Replace: func(ctx context.Context, gone rollout.Member) error {
			i := slices.IndexFunc(c.Members(), func(m *lab.Member) bool {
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

// watched counts the voters at each query.
type watched struct {
	rollout.API
	lab    *lab.Cluster
	mu     sync.Mutex
	fewest int
}

func (w *watched) Read(ctx context.Context, path string, out any) error {
	err := w.API.Read(ctx, path, out)
	if err == nil && strings.HasSuffix(path, "/raft/configuration") {
		if up, err := votersUp(ctx, w.lab); err == nil {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.fewest = min(w.fewest, up)
		}
	}
	return err
}

// sourceOf connects to the nodes at their addresses on the lab's network.
func sourceOf(t testing.TB, c *lab.Cluster) *rollout.Source {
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
