//go:build slow

package load

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/loadtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

const manyLeases = 200_000

// BenchmarkHardeningWithManyLeases repeats [BenchmarkHardening] with a large heap, and then tries that heap on small machines.
func BenchmarkHardeningWithManyLeases(b *testing.B) {
	r := newRoom(b)
	if r == nil {
		return
	}
	data := r.createLeases()
	r.compareOnSmallMachines(b, data)
	var sides []*side
	clusters := r.startAll()
	for _, c := range clusters {
		r.restore(c.root, data)
		r.configure(c)
		sides = append(sides, c.side(data.work))
	}
	for _, c := range clusters {
		r.awaitQuiet(c.nodes...)
	}
	compareClusters(b, " with 200,000 leases", sides)
}

// leases is a snapshot with [manyLeases]. Creating them takes minutes, so it is done once, in memory and without an audit log.
type leases struct {
	snapshot  string
	rootToken string
	work      loadtest.Workload
}

func (r *room) createLeases() leases {
	directory := filepath.Join(world.Directory, "source")
	must.NoError(r.t, os.Mkdir(directory, 0o700))
	source := r.startSingle("source", world.Subnet+"40", directory, nil, "GOGC=400")
	data := leases{filepath.Join(r.t.TempDir(), "snapshot"), source.Token, loadtest.Prepare(r.t, source.Client, 24*time.Hour)}
	for made := 0; made < manyLeases; {
		made += loadtest.Run(r.t, source.URL, 3*time.Second, data.work.Login).Requests
	}
	file := must.Get(os.Create(data.snapshot))
	response := r.transfer(source.Client, http.MethodGet, "snapshot", nil)
	must.Get(io.Copy(file, response.Body))
	must.NoError(r.t, response.Body.Close())
	must.NoError(r.t, file.Close())
	source.Stop(os.Kill)
	must.NoError(r.t, os.RemoveAll(directory))
	return data
}

// startSingle starts one server outside of a container. Its command line begins with wrapper.
func (r *room) startSingle(name, address, directory string, wrapper []string, variables ...string) servertest.Server {
	files := r.certificates(address)
	files["server.hcl"] = []byte(fmt.Sprintf(serverConfig, address, address, directory, directory) + world.SealStanza)
	for file, content := range files {
		must.NoError(r.t, os.WriteFile(filepath.Join(directory, file), content, 0o600))
	}
	r.Plug(name, address)
	command := r.Command(name, append(wrapper, servertest.CommandLine(servertest.Program(r.t), directory+"/server.hcl")...)...)
	command.Env = variables
	command.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // The scheduler divides the processors among sessions.
	return servertest.Server{Process: servertest.Launch(r.t, command), Client: r.initialize(address)}
}

func (r *room) restore(server *servertest.Client, data leases) {
	response := r.transfer(server, http.MethodPost, "snapshot-force", must.Get(os.Open(data.snapshot)))
	must.NoError(r.t, response.Body.Close())
	server.Token = data.rootToken
	eventually.Succeeds(r.t, "the restored data is served", 10*time.Minute, func() error { return data.work.Read.Send(*server) })
}

func (r *room) transfer(server *servertest.Client, method, endpoint string, body io.Reader) *http.Response {
	request := must.Get(http.NewRequestWithContext(r.t.Context(), method, server.URL+"/v1/sys/storage/raft/"+endpoint, body))
	request.Header.Set("X-Vault-Token", server.Token)
	response := must.Get(server.HTTP.Transport.RoundTrip(request)) // without the client's timeout
	if response.StatusCode >= http.StatusMultipleChoices {
		r.t.Fatalf("%s: %s: %s", endpoint, response.Status, must.Get(io.ReadAll(response.Body)))
	}
	return response
}

// awaitQuiet waits until machines have installed the snapshot and loaded its leases.
func (r *room) awaitQuiet(machines ...*world.Node) {
	for _, n := range machines {
		r.awaitIdle(n.ProcessorTimes)
	}
}

func (r *room) awaitIdle(used func() map[string]time.Duration) {
	eventually.True(r.t, "a server is idle", 10*time.Minute, func() bool {
		before := used()
		time.Sleep(time.Second)
		return since(before, used())[world.WholeNode] < 100*time.Millisecond
	})
}
