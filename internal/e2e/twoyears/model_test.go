package twoyears

import (
	"cmp"
	"context"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/rehearse"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/platform/lab"
	"github.com/strongroom/strongroom/internal/platform/vm"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// model is a [site] without processes. The commands run in the test, and speak the real protocols over connections in
// memory. The nodes run the real code for key shares and backups. Their boot and their servers are models.
type model struct {
	t             *testing.T
	dir, programs string
	// locators saves the commands of holders from compiling the same profile again. Its keys are inventories.
	locators map[string]clusterdir.Provider

	mu       sync.Mutex // guards all machines and clusters
	machines []*machine
}

func newModel(t *testing.T, dir, programs string) *model {
	return &model{t: t, dir: dir, programs: programs, locators: map[string]clusterdir.Provider{}}
}

// lock returns the function that ends a change, after which the nodes do all that needs no person.
func (m *model) lock() (unlock func()) {
	m.mu.Lock()
	return func() {
		defer m.mu.Unlock()
		for _, n := range m.machines {
			n.advance()
			n.unsealItself()
		}
	}
}

func (m *model) find(matches func(*machine) bool) *machine {
	if i := slices.IndexFunc(m.machines, matches); i >= 0 {
		return m.machines[i]
	}
	return nil
}

func (m *model) labelled(wanted vm.Machine) *machine {
	return m.find(func(n *machine) bool { return n.Label == wanted.Label })
}

func (m *model) runningAt(host string) *machine {
	return m.find(func(n *machine) bool { return n.Address == host && n.isOn() })
}

func (m *model) cutPower(which vm.Machine) {
	defer m.lock()()
	if n := m.labelled(which); n != nil {
		n.stopServer()
		n.bootID = ""
		must.Do(os.RemoveAll(filepath.Join(n.root, "run")))
	}
}

func (m *model) destroy(which vm.Machine) {
	m.cutPower(which)
	defer m.lock()()
	m.machines = where(m.machines, func(n *machine) bool { return n.Label != which.Label })
}

// pass has the nodes renew their certificates on the way. Of their backups, it takes only the last one.
func (m *model) pass(days int) {
	const step = 15
	for ; days > 0; days -= step {
		time.Sleep(time.Duration(min(days, step)) * day)
		unlock := m.lock()
		for _, n := range m.machines {
			n.renewIfDue()
		}
		unlock()
	}
	for _, n := range m.machines {
		_, _ = n.backUp(m.t.Context(), nil) // Only the active node can.
	}
}

func (*model) now() time.Time { return time.Now() }

// The following methods implement [vm.Hypervisor].

func (*model) Check(context.Context) error                       { return nil }
func (*model) Restarts(context.Context, vm.Machine) (int, error) { return 0, nil }
func (*model) Tidy(vm.Machine) error                             { return nil }
func (*model) Console(vm.Machine) string                         { return "not modelled" }

func (m *model) State(_ context.Context, which vm.Machine) (platform.Power, error) {
	defer m.lock()()
	switch n := m.labelled(which); {
	case n == nil:
		return platform.Absent, nil
	case n.isOn():
		return platform.On, nil
	}
	return platform.Off, nil
}

func (m *model) Create(ctx context.Context, r *clusterdir.Run, which vm.Machine, seedImage []byte) ([]clusterdir.Task, error) {
	disk, err := os.ReadFile(r.Dir.Path(clusterdir.ImageDir + "/disk.raw"))
	if err := cmp.Or(ctx.Err(), err); err != nil {
		return nil, err
	}
	defer m.lock()()
	m.machines = append(m.machines, m.newMachine(which, disk, seedImage))
	return nil, nil
}

func (m *model) SwitchOn(_ context.Context, _ *clusterdir.Run, which vm.Machine) error {
	defer m.lock()()
	m.labelled(which).boot()
	return nil
}

func (m *model) Destroy(_ context.Context, _ *clusterdir.Run, which vm.Machine) ([]clusterdir.Task, error) {
	m.destroy(which)
	return nil, nil
}

// modelPlatform is the container lab with the model as its hypervisor.
type modelPlatform struct {
	lab.Containers
	model *model
}

func (m *model) platforms() []clusterdir.Platform {
	return []clusterdir.Platform{modelPlatform{model: m}}
}

func (p modelPlatform) Open(dir clusterdir.Directory) (clusterdir.Provider, error) {
	opened, err := vm.NewProvider(dir, path.Base(inventory), "lab.state/machines.json", p.model)
	return modelProvider{opened}, err
}

type modelProvider struct{ *vm.Provider }

func (p modelProvider) Cluster() clusterdir.Cluster {
	described := p.Provider.Cluster()
	described.InContainers = true
	return described
}

// Rehearse stands in for the temporary server, which one admin's share never unseals.
func (modelProvider) Rehearse(_ context.Context, o rehearse.Options) (snapshot.Rehearsal, error) {
	checked, err := snapshot.CheckFile(o.Archive, o.Identities)
	if err != nil {
		return snapshot.Rehearsal{}, err
	}
	result := snapshot.Rehearsal{Schema: snapshot.RehearsalSchema, Archive: filepath.Base(o.Archive), SHA256: checked.Manifest.Encrypted.SHA256,
		At: time.Now().UTC().Truncate(time.Second), Passive: true}
	if checked.Content.Seal == "shamir" {
		result.Sealed = "it got too few shares"
	}
	return result, nil
}
