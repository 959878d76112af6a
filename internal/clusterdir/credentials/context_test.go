package credentials

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestCopiesShareAContextAndNamesakesDoNot(t *testing.T) {
	home := t.TempDir()
	shares := func(set *keys.Set) string {
		m := newTeam(t, set)
		m.home = home
		return must.Get(m.as("carol").Connect(prod, clusterdir.Location{})).Directory("shares")
	}
	first := shares(usualKeys())
	if shares(usualKeys()) != first || shares(makeKeys()) == first {
		t.Error("the folder of the shares does not follow the directory")
	}
}

func TestConnectKeepsWhatOthersPinMeanwhile(t *testing.T) {
	a := newTeam(t, usualKeys()).as("alice")
	location := clusterdir.Location{Nodes: []string{"127.0.0.1", "127.0.0.2", "127.0.0.3", "127.0.0.4"}}
	must.Get(a.Connect(prod, location))
	var all sync.WaitGroup
	for i, address := range location.Nodes {
		all.Go(func() { must.Get(a.Connect(prod, location)) })
		all.Go(func() {
			must.Do(nodeclient.Update(a.ContextFile, func(f *nodeclient.File) error {
				f.Contexts[a.Context()].Entry("127.0.0.9:9811").Discovered = true
				return f.Contexts[a.Context()].Trust(address, fmt.Sprintf("sha256:%064d", i))
			}))
		})
	}
	all.Wait()
	must.Get(a.Connect(prod, clusterdir.Location{Nodes: location.Nodes[:3]}))
	c := must.Get(nodeclient.Load(a.ContextFile)).Contexts[a.Context()]
	unpinned := slices.IndexFunc(c.Nodes, func(e nodeclient.Entry) bool { return e.Key == "" })
	if len(c.Nodes) != 4 || unpinned != 3 || !c.Nodes[3].Discovered || len(c.Moved) != 1 {
		t.Errorf("got %v and %v", c.Nodes, c.Moved)
	}
}

func TestFurtherCANeedsThePersonsConsent(t *testing.T) {
	m := newTeam(t, usualKeys())
	a := m.as("carol")
	must.Get(a.Connect(prod, clusterdir.Location{}))
	m.write(clusterdir.ClusterCA, m.read(clusterdir.ClusterCA)+string(certtest.NewCA(t, certtest.Today()).PEM))
	_, err := a.Connect(prod, clusterdir.Location{})
	requireError(t, err, "node context set "+a.Context())
	must.NoError(t, nodeclient.Save(a.ContextFile, a.Context(), false, nodeclient.Edit{
		Context: nodeclient.Context{ClusterCA: m.dir.Path(clusterdir.ClusterCA)}, Embed: true, Has: func(flag string) bool { return flag == "cluster-ca" },
	}))
	must.Get(a.Connect(prod, clusterdir.Location{}))
}

func TestOwnKeysAreNeverWrittenIntoTheDirectory(t *testing.T) {
	m := newTeam(t, usualKeys())
	a := m.as("alice")
	link := filepath.Join(m.home, "link")
	must.NoError(t, os.Symlink(m.dir.Path(clusterdir.KeysDir), link))
	for _, folder := range []string{string(m.dir), link, filepath.Join(link, "new")} {
		a.ContextFile = filepath.Join(folder, "contexts.yaml")
		_, err := a.Connect(prod, clusterdir.Location{})
		requireError(t, err, "could be committed")
	}
}
