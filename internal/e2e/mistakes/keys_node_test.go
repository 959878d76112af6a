package mistakes

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/shareapi"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/pgpkey"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// addCustody gives a node the real operations for key holders, and watches which shares reach it.
func (b *boot) addCustody() {
	b.node.Data = b.readKeys
	n := &shareapi.Node{Root: b.root, Product: "vault", Data: b.readKeys, Joiner: b.joiner, Reached: b.reach, NewKey: sameKey}
	for name, handle := range n.Handlers() {
		b.handlers[name] = func(ctx context.Context, call *worker.Call) (any, error) {
			b.site.change(func() { b.judgeRequest(call) })
			if err := b.reach("a request"); err != nil {
				return nil, err
			}
			return handle(ctx, call)
		}
	}
	b.handlers[operator.Status] = worker.Handle(b.statusForHolders)
}

var keyPair = sync.OnceValues(func() (public, private []byte) {
	public, private, err := pgpkey.NewEphemeral("strongroom")
	must.Do(err)
	return public, private
})

// sameKey serves all ceremonies, because a new key takes longer than a whole story.
func sameKey() (public, private []byte, _ error) {
	public, private = keyPair()
	return public, slices.Clone(private), nil
}

func (b *boot) judgeRequest(call *worker.Call) {
	var share messages.Share
	_ = json.Unmarshal(call.Request.Parameters, &share) // Most requests contain none.
	keys := b.site.keys
	if share.Secret != nil || call.Operation == operator.Receipt {
		keys.received++
	}
	if share.Secret != nil && keys.gateClosed {
		b.site.lapse("leak: machine %d has got a share while its gate was closed", b.number)
	}
	for _, set := range keys.sets {
		isForeign := (set.cluster == "theirs") != (b.number == b.site.stranger())
		if isForeign && slices.Contains(set.shares, string(share.Secret)) {
			b.site.lapse("leak: machine %d has got a share of another cluster", b.number)
		}
	}
}

// reach lets other requests run, and lets the story's mishap happen.
func (b *boot) reach(string) error {
	time.Sleep(b.site.latency())
	return b.locked(func() error {
		keys := b.site.keys
		keys.points--
		if keys.points != 0 {
			return nil
		}
		return keys.mishap(b)
	})
}

// readKeys adds the keys to the machine's Raft data, and examines them with the real record.
func (b *boot) readKeys(ctx context.Context, q raftdata.Request) (s raftdata.State, _ error) {
	if q.Step != raftdata.ReadKeys {
		return b.raftData(ctx, q)
	}
	err := b.locked(func() error {
		set := b.requires()
		if set == nil {
			return nil
		}
		settings := set.settings()
		entries := raftdata.KeyEntries{Seal: "transit", Threshold: settings.threshold, Cluster: set.cluster,
			Key: set.digest(), Settings: settings.digest()}
		if b.site.Shamir {
			entries.Seal = "shamir"
		}
		seen := b.site.keys.seen[b.id]
		seen.Observe(entries, func() raftdata.Written { return cmp.Or(set.tornAfter, raftdata.WroteSettings) })
		if q.Announce != nil {
			seen.Announce(*q.Announce)
		}
		b.site.keys.seen[b.id] = seen
		s.Keys = seen.Describe(raftdata.Keys{Shamir: b.site.Shamir, Rekey: settings.rekey, Digest: set.digest()})
		return nil
	})
	return s, err
}

func (b *boot) statusForHolders(ctx context.Context, call *worker.Call, p struct{}) (operator.NodeStatus, error) {
	s, err := b.status(ctx, call, p)
	b.site.change(func() {
		s.Server.State = strings.Replace(string(b.condition()), string(cluster.AwaitsKeys), operator.ServerSealed, 1)
		if b.server != nil {
			s.GateOpen = !b.site.keys.gateClosed
			s.Gate = &operator.Verification{Time: b.server.started}
		}
	})
	return s, err
}
