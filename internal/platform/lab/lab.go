package lab

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/platform/lab/container"
	"github.com/strongroom/strongroom/internal/platform/lab/hypervisor"
	"github.com/strongroom/strongroom/internal/platform/vm"
)

// Lab is the machines of a directory. It needs neither keys nor a valid inventory.
type Lab struct {
	dir      clusterdir.Directory
	machines hypervisor.Lab
}

// Open refuses the directories of other platforms.
func Open(dir clusterdir.Directory) (Lab, error) {
	if !(Platform{}).Recognizes(dir) && !(Containers{}).Recognizes(dir) {
		return Lab{}, hints.With(fmt.Errorf("%s contains no %s and no %s", dir, inventoryFile, containersFile),
			"name a directory that imagebuild init has written for the platform container or lab")
	}
	state, err := filepath.Abs(dir.Path(stateDir))
	return Lab{dir, hypervisor.Lab(state)}, err
}

// Machines returns the machines that up has created.
func (l Lab) Machines() ([]vm.Machine, error) { return vm.Recorded(l.dir.Path(recordsFile)) }

// Names returns the names of those machines.
func (l Lab) Names() ([]string, error) {
	all, err := l.Machines()
	var names []string
	for _, m := range all {
		names = append(names, m.Name)
	}
	return names, err
}

// Find returns the machine with a name.
func (l Lab) Find(name string) (vm.Machine, error) {
	all, err := l.Machines()
	if err != nil {
		return vm.Machine{}, err
	}
	if i := slices.IndexFunc(all, func(m vm.Machine) bool { return m.Name == name }); i >= 0 {
		return all[i], nil
	}
	names, _ := l.Names() // They have just been read.
	return vm.Machine{}, hints.With(fmt.Errorf("the lab has no node %q", name), "it has "+cmp.Or(strings.Join(names, ", "), "no machine"))
}

// Stop cuts the power of all machines, and leaves no process behind.
func (l Lab) Stop(ctx context.Context) error { return l.machines.Stop(ctx) }

// LinkedState returns the folder to which the lab's state is a link, or "". [Lab.Remove] deletes only the link, because the
// folder may contain other files.
func (l Lab) LinkedState() string {
	link := string(l.machines)
	if _, err := os.Readlink(link); err != nil {
		return ""
	}
	target, _ := filepath.EvalSymlinks(link) // A broken link leaves nothing behind.
	return target
}

// Remove destroys all machines, and makes the directory forget their cluster. The keys and the image stay.
func (l Lab) Remove(ctx context.Context) error {
	unlock, err := l.dir.Lock()
	if err != nil {
		return err
	}
	defer unlock()
	forget := machines.ForgetCluster
	if _, err := os.Stat(l.dir.Path(recordsFile)); err != nil { // As in a clone.
		forget = machines.AbandonCluster
	}
	if err := l.deleteState(ctx); err != nil {
		return err
	}
	if err := backups.AbandonRestore(l.dir); err != nil {
		return err
	}
	return forget(l.dir)
}

// deleteState ends the lab's process, and deletes the files of its machines.
func (l Lab) deleteState(ctx context.Context) error {
	if err := l.Stop(ctx); err != nil {
		return err
	}
	tickets, _ := fs.Glob(os.DirFS(string(l.dir)), vm.TicketFiles) // The pattern is valid.
	for _, name := range append(tickets, stateDir) {
		if err := container.RemoveAll(ctx, l.dir.Path(name)); err != nil {
			return err
		}
	}
	return nil
}
