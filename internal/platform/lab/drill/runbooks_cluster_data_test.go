package drill

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
)

// fillDisks writes large secrets until the cluster has accepted none for a while.
func (s *standalone) fillDisks(ctx context.Context) (string, error) {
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
			s.site.t.Logf("%d MiB are written", written*size>>20)
		}
	}
	return fmt.Sprintf("An application has written %d MiB to %s/ballast, and the cluster accepts no more.",
		written*size>>20, engine), ctx.Err()
}

// backUp stores an archive and its key with the trainee's files, and returns the archive's name.
func (s *standalone) backUp(ctx context.Context) (archive string, err error) {
	key, err := agekey.Generate()
	if err != nil {
		return "", err
	}
	for _, host := range s.site.Access().Hosts {
		c, err := s.endpoint().clientOf(host)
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
			NodeID: host, Server: s.site.Access().Server, Now: time.Now, Log: slog.New(slog.DiscardHandler),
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
