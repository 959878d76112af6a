package mistakes

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/backupapi"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
)

// Each seed is a series of backups on changing nodes, with a mishap before or during each fetch.
func TestMistakesWithArchives(t *testing.T) {
	for _, seed := range testsuite.Seeds(t, seedsVariable, testsuite.Choose("1-3", "1-12")) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			a := newArchives(t, rand.New(rand.NewPCG(seed, 6)))
			for range 4 {
				a.take()
				pick(a.random, a.fetchTwiceAtOnce, a.interrupt, a.damageOriginal, a.damageCopy, a.expireMeanwhile, a.nameOtherFile, a.rehearse)()
				must.NoError(t, a.fetch())
				a.requireCopied()
			}
		})
	}
}

// archives are three nodes with a file sink each, and an admin's directory.
type archives struct {
	t        *testing.T
	random   *rand.Rand
	nodes    []*nodeclient.Node
	memories []backupapi.Memory
	into     snapshot.File
	taken    []snapshot.Manifest

	// These describe the newest archive.
	newest  snapshot.Manifest
	keeper  int
	content []byte
}

func newArchives(t *testing.T, random *rand.Rand) *archives {
	a := &archives{t: t, random: random, into: snapshot.File{Directory: inMemory(t)}}
	a.newest.Taken = time.Now().UTC().Add(-24 * time.Hour).Truncate(time.Second)
	site := operatortest.NewSite(t)
	for _, id := range []string{"a", "b", "c"} {
		memory := backupapi.Memory{Root: inMemory(t)}
		open := func() (string, []snapshot.Sink, error) {
			return "prod", []snapshot.Sink{snapshot.File{Directory: memory.Root}}, nil
		}
		started := site.Start(id, backupapi.Archivist{Memory: memory, Open: open}.Handlers())
		a.nodes = append(a.nodes, site.Client(started, operator.Admin))
		a.memories = append(a.memories, memory)
	}
	return a
}

func (a *archives) sink() snapshot.File { return snapshot.File{Directory: a.memories[a.keeper].Root} }

func (a *archives) put(in snapshot.File, name string, content []byte) {
	must.NoError(a.t, os.WriteFile(filepath.Join(in.Directory, name), content, 0o600))
}

// take may date an archive to the same second as the last one. Each sink has sequence numbers of its own.
func (a *archives) take() {
	a.keeper = a.random.IntN(len(a.nodes))
	a.content = append([]byte("age-encryption.org/v1\n"), make([]byte, 1+a.random.IntN(100<<10))...)
	at := a.newest.Taken.Add(pick(a.random, 0, time.Hour))
	a.newest = snapshot.Manifest{
		Schema: snapshot.Schema, Archive: fmt.Sprintf("prod.%s.%08x.snap.age", at.Format("20060102T150405Z"), a.random.Uint32()),
		Taken: at, Verified: at, ClusterName: "prod", ClusterID: "id", Content: snapshot.Content{Index: a.newest.Content.Index + 1},
		Encrypted: snapshot.Sum{Size: int64(len(a.content)), SHA256: fmt.Sprintf("%x", sha256.Sum256(a.content))},
		History:   snapshot.History{Sequence: uint64(100*a.keeper + len(a.taken) + 1)},
	}
	a.put(a.sink(), a.newest.Archive, a.content)
	a.put(a.sink(), a.newest.Archive+".json", must.Get(json.Marshal(a.newest)))
	a.taken = append(a.taken, a.newest)
}

func (a *archives) offers() backupfetch.Offers {
	return must.Get(backupfetch.OnNodes(a.t.Context(), a.nodes))
}

func (a *archives) fetch() error {
	fetched, err := a.offers().Fetch(a.t.Context(), a.into.Directory)
	if err != nil {
		return err
	}
	return backupfetch.Report(a.t.Context(), a.nodes, a.into.Directory, fetched[0].Manifest)
}

func (a *archives) requireCopied() {
	for _, m := range a.taken {
		if !a.into.Has(m.Archive) {
			a.t.Fatalf("there is no intact copy of %s", m.Archive)
		}
	}
	if chosen := must.Get(snapshot.Newest(a.into.Directory)); filepath.Base(chosen) != a.newest.Archive {
		a.t.Fatalf("a restore would use %s instead of %s", chosen, a.newest.Archive)
	}
	for _, memory := range a.memories {
		if got := memory.Status(&node.Snapshot{}).Fetched; !got.At.Equal(a.newest.Taken) {
			a.t.Fatalf("a node remembers the copy %+v", got)
		}
	}
}

// requireNothingNew follows a fetch that has failed.
func (a *archives) requireNothingNew(err error, want string) {
	if !strings.Contains(hints.Render(err), want) {
		a.t.Fatalf("got %v, want an error with %q", err, want)
	}
	for _, entry := range must.Get(os.ReadDir(a.into.Directory)) {
		if strings.HasPrefix(entry.Name(), a.newest.Archive) || strings.HasPrefix(entry.Name(), ".") {
			a.t.Fatalf("the fetch has left %s", entry.Name())
		}
	}
}

func (a *archives) fetchTwiceAtOnce() {
	var other sync.WaitGroup
	var err error
	other.Go(func() { err = a.fetch() })
	must.NoError(a.t, a.fetch())
	other.Wait()
	must.NoError(a.t, err)
}

func (a *archives) interrupt() {
	ctx, cancel := context.WithCancel(a.t.Context())
	cancel()
	_, err := a.offers().Fetch(ctx, a.into.Directory)
	a.requireNothingNew(err, "canceled")
	a.put(a.into, a.newest.Archive, a.content) // The next run is killed before the manifest.
}

func (a *archives) damaged() []byte {
	short := bytes.Clone(a.content[:len(a.content)-1])
	return append(short, pick(a.random, "", "x", "longer")...)
}

func (a *archives) damageOriginal() {
	a.put(a.sink(), a.newest.Archive, a.damaged())
	a.requireNothingNew(a.fetch(), "differs from what its manifest describes")
	a.put(a.sink(), a.newest.Archive, a.content)
	must.NoError(a.t, a.fetch())
	a.put(a.sink(), a.newest.Archive, a.damaged()) // The intact copy must stay.
}

func (a *archives) damageCopy() {
	must.NoError(a.t, a.fetch())
	a.put(a.into, a.newest.Archive, a.damaged())
}

func (a *archives) expireMeanwhile() {
	offers := a.offers().Newest()
	must.NoError(a.t, a.sink().Remove(a.t.Context(), a.newest.Archive))
	_, err := offers.Fetch(a.t.Context(), a.into.Directory)
	a.requireNothingNew(err, "found no backup")
	a.put(a.sink(), a.newest.Archive, a.content)
}

func (a *archives) nameOtherFile() {
	name := pick(a.random, "notes.txt", "./"+a.newest.Archive, "pre"+a.newest.Archive)
	a.put(a.sink(), name, a.content)
	var received bytes.Buffer
	wanted := messages.DownloadParameters{Sink: a.sink().Name(), Archive: name}
	_, err := nodeclient.Call[messages.Downloaded](a.t.Context(), a.nodes[a.keeper], operator.Download, wanted, nodeclient.Options{Data: &received})
	if err == nil || received.Len() > 0 {
		a.t.Fatalf("the node has sent %d bytes of %s: %v", received.Len(), name, err)
	}
}

// rehearse reports a failure, and then an earlier success, as a second computer would.
func (a *archives) rehearse() {
	must.NoError(a.t, a.fetch())
	succeeded := snapshot.Rehearsal{Schema: snapshot.RehearsalSchema, Archive: a.newest.Archive, SHA256: a.newest.Encrypted.SHA256, At: a.newest.Taken}
	failed := succeeded
	failed.At = failed.At.Add(time.Duration(len(a.taken)) * time.Minute)
	failed.Error = "it does not fit"
	for _, r := range []snapshot.Rehearsal{failed, succeeded} {
		must.NoError(a.t, snapshot.WriteRehearsal(a.t.Context(), a.into, r))
		must.NoError(a.t, backupfetch.Report(a.t.Context(), a.nodes, a.into.Directory, a.newest))
	}
	if stored := a.offers()[0].Rehearsal; stored == nil || *stored != failed {
		a.t.Fatalf("the sink has the result %+v", stored)
	}
	for _, memory := range a.memories {
		if got := memory.Status(&node.Snapshot{}).Rehearsed; !got.Failed {
			a.t.Fatalf("a node remembers the restore test %+v", got)
		}
	}
}
