package drill

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"filippo.io/age"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/vault"
)

// engine is the KV engine that the drills write to.
const engine = "drill"

// writer is an application that writes during a drill, and remembers which writes the cluster has acknowledged.
type writer struct {
	attempts     int
	acknowledged []string
	end          func() // nil: it is not running
}

func (w *writer) write(ctx context.Context, api roles.API) error {
	w.attempts++
	key := fmt.Sprint(w.attempts)
	err := api(ctx, http.MethodPut, engine+"/writes/"+key, map[string]string{"value": key}, nil)
	if err == nil {
		w.acknowledged = append(w.acknowledged, key)
	}
	return err
}

// fill makes sure that there is something to lose.
func (w *writer) fill(ctx context.Context, api roles.API) error {
	err := api(ctx, http.MethodPost, "sys/mounts/"+engine, map[string]string{"type": "kv"}, nil)
	if err != nil && strings.Contains(err.Error(), "already in use") {
		err = nil
	}
	for err == nil && len(w.acknowledged) < 20 {
		err = w.write(ctx, api)
	}
	return err
}

// start writes in the background until stop. It pauses for longer after a slow write, so that it does not take an
// emulated processor away from a node.
func (w *writer) start(api roles.API) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	w.end = func() { cancel(); <-done }
	go func() {
		defer close(done)
		for ctx.Err() == nil && len(w.acknowledged) < mostWrites {
			began := time.Now()
			_ = w.write(ctx, api) // the cluster is broken on purpose
			_ = wait.Sleep(ctx, min(200*time.Millisecond+10*time.Since(began), 5*time.Second))
		}
	}()
}

// mostWrites keeps the list of a forgotten drill within the limit of a response.
const mostWrites = 50_000

func (w *writer) stop() {
	if w.end != nil {
		w.end()
		w.end = nil
	}
}

// verify returns the number of acknowledged writes, and an error if one is missing or a further one fails.
func (w *writer) verify(ctx context.Context, api roles.API) (int, error) {
	if err := w.write(ctx, api); err != nil {
		return 0, fmt.Errorf("the cluster accepts no write: %w", err)
	}
	var list struct{ Data struct{ Keys []string } }
	if err := api(ctx, http.MethodGet, engine+"/writes?list=true", nil, &list); err != nil && !vault.IsNotFound(err) {
		return 0, fmt.Errorf("list the writes: %w", err)
	}
	slices.Sort(list.Data.Keys)
	lost := slices.DeleteFunc(slices.Clone(w.acknowledged), func(key string) bool {
		_, found := slices.BinarySearch(list.Data.Keys, key)
		return found
	})
	if len(lost) > 0 {
		return 0, hints.With(fmt.Errorf("the drill has failed: %d of %d acknowledged writes are lost, beginning with %s/writes/%s",
			len(lost), len(w.acknowledged), engine, lost[0]), "start over with `imagebuild lab down`")
	}
	return len(w.acknowledged), nil
}

// fillDisks writes large secrets until the cluster has accepted none for a while.
func (s *Session) fillDisks(ctx context.Context) (string, error) {
	const size = 900 << 10 // below the largest entry of Raft
	value, written := map[string]string{"value": strings.Repeat("x", size)}, 0
	slowest := time.Second
	for last := time.Now(); time.Since(last) < 10*slowest && ctx.Err() == nil; {
		began := time.Now()
		if s.api(ctx, http.MethodPut, engine+"/ballast/"+rand.Text(), value, nil) != nil {
			_ = wait.Sleep(ctx, 200*time.Millisecond)
			continue
		}
		last, slowest = time.Now(), max(slowest, min(time.Since(began), 5*time.Second))
		if written++; written%100 == 0 {
			s.log.Info("filling the disks", "MiB", written*size>>20)
		}
	}
	return fmt.Sprintf("An application has written %d MiB to %s/ballast, and the cluster accepts no more.",
		written*size>>20, engine), ctx.Err()
}

// backUp stores an archive and its key with the trainee's files, and returns the archive's name.
func (s *Session) backUp(ctx context.Context) (archive string, err error) {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return "", err
	}
	for _, host := range s.site.Access().Hosts {
		c, err := s.clientOf(host)
		if err != nil {
			return "", err
		}
		standing, err := source{c}.State(ctx)
		if err != nil || !standing.Active {
			continue
		}
		taker := snapshot.Taker{Options: snapshot.Options{
			Source: source{c}, Sinks: []snapshot.Sink{snapshot.File{Directory: s.dir}}, Recipients: []string{key.Recipient().String()},
			Every: time.Hour, Retention: snapshot.Retention{For: time.Hour, Least: 1}, ClusterName: standing.ClusterName,
			NodeID: host, Server: cmp.Or(s.site.Access().Server, "vault"), Now: time.Now, Log: s.log,
		}}
		result, err := taker.Run(ctx, true)
		if err != nil || !result.Active {
			return "", errors.Join(err, errors.New("the active node has given no snapshot"))
		}
		return result.Sinks[0].Archive, s.writeFiles(map[string][]byte{"key.txt": []byte(key.String() + "\n")})
	}
	return "", errors.New("no node is active")
}

// source is a server as the source of a snapshot.
type source struct{ client *api.Client }

func (s source) State(ctx context.Context) (cluster.SourceState, error) {
	status, err := s.client.Sys().SealStatusWithContext(ctx)
	if err != nil {
		return cluster.SourceState{}, err
	}
	leader, err := s.client.Sys().LeaderWithContext(ctx)
	if err != nil {
		return cluster.SourceState{}, err
	}
	return cluster.SourceState{Unsealed: !status.Sealed, Active: leader.IsSelf, Since: leader.ActiveTime.String(),
		Version: status.Version, ClusterID: status.ClusterID, ClusterName: status.ClusterName, Seal: status.Type}, nil
}

func (s source) Open(ctx context.Context) (io.ReadCloser, error) {
	r, w := io.Pipe()
	go func() { w.CloseWithError(s.client.Sys().RaftSnapshotWithContext(ctx, w)) }()
	return r, nil
}
