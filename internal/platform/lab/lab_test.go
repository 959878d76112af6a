package lab

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
	"github.com/strongroom/strongroom/internal/node/nodekey"
	"github.com/strongroom/strongroom/internal/reconcile"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/platformtest"
)

func write(t *testing.T, dir clusterdir.Directory, name string, content []byte) {
	must.NoError(t, os.MkdirAll(filepath.Dir(dir.Path(name)), 0o700))
	must.NoError(t, os.WriteFile(dir.Path(name), content, 0o600))
}

func newDirectory(t *testing.T) clusterdir.Directory { return newDirectoryOf(t, Platform{}) }

func newDirectoryOf(t *testing.T, p clusterdir.Platform) clusterdir.Directory {
	dir := clusterdir.Directory(t.TempDir())
	s := clusterdir.Settings{Cluster: "try", Hostname: "vault.lab", Server: "vault", Nodes: 3}
	draft := must.Get(p.Draft(s))
	maps.Copy(draft.Files, must.Get(bake.Draft(s, draft.Image)))
	platformtest.AddPublicKeys(draft.Files)
	draft.Files[clusterdir.SeedPublicKey] = must.Get(signature.PublicPEM(must.Get(nodekey.New()).Public()))
	for name, content := range draft.Files {
		write(t, dir, name, content)
	}
	return dir
}

func TestNodesAreNamedOnlyTogetherWithTheProxy(t *testing.T) {
	dir := newDirectory(t)
	s := must.Get(Platform{}.Open(dir)).(provider)
	location := must.Get(s.Locate(t.Context(), nil))
	if len(location.Nodes) > 0 {
		t.Errorf("a lab that is off is at %+v", location)
	}
	must.NoError(t, os.Mkdir(dir.Path(stateDir), 0o700))
	ended := make(chan error, 1)
	go func() { ended <- Serve(t.Context(), string(s.machines), slog.New(slog.DiscardHandler)) }()
	eventually.True(t, "the lab names its nodes", time.Minute, func() bool {
		location = must.Get(s.Locate(t.Context(), nil))
		return len(location.Nodes) == 3
	})
	if !strings.HasPrefix(location.Proxy, "http://127.0.0.1:") {
		t.Errorf("the proxy is %q", location.Proxy)
	}
	must.NoError(t, must.Get(Open(dir)).Remove(t.Context()))
	must.NoError(t, <-ended)
}

func TestLostLabStartsAnewOnlyAfterItsRemoval(t *testing.T) {
	dir := newDirectory(t)
	must.NoError(t, dir.UpdateRecord(func(r *clusterdir.Record) { r.ClusterID = "id" }))
	s := must.Get(Platform{}.Open(dir))
	work := must.Get(reconcile.PlanMachines(t.Context(), &clusterdir.Run{Dir: dir, Provider: s}, clusterdir.View{}, clusterdir.Image{}, nil))
	if len(work.Add) > 0 || !strings.Contains(hints.Render(work.Blocked), "imagebuild lab remove") {
		t.Errorf("before the removal: %+v", work)
	}
	must.NoError(t, must.Get(Open(dir)).Remove(t.Context()))
	work = must.Get(reconcile.PlanMachines(t.Context(), &clusterdir.Run{Dir: dir, Provider: s}, clusterdir.View{}, clusterdir.Image{}, nil))
	if len(work.Add) == 0 || work.Blocked != nil {
		t.Errorf("after the removal: %+v", work)
	}
}

func TestOtherAddressesAndOtherPlatformsAreRefused(t *testing.T) {
	dir := newDirectory(t)
	content := must.Get(os.ReadFile(dir.Path(inventoryFile)))
	write(t, dir, inventoryFile, bytes.ReplaceAll(content, []byte("10.0.2.67"), []byte("10.0.2.3")))
	if _, err := (Platform{}).Open(dir); !strings.Contains(fmt.Sprint(err), "try-3: 10.0.2.3 is not an address of the lab") {
		t.Errorf("with the address of the lab's services: %v", err)
	}
	must.NoError(t, os.Rename(dir.Path(inventoryFile), dir.Path("rack.hcl")))
	if _, err := Open(dir); err == nil {
		t.Error("the directory of a rack could be removed as a lab")
	}
}

func TestLabIsNotRemovedWhileUpRuns(t *testing.T) {
	dir := newDirectory(t)
	write(t, dir, recordsFile, nil)
	unlock := must.Get(dir.Lock())
	defer unlock()
	err := must.Get(Open(dir)).Remove(t.Context())
	if _, gone := os.Stat(dir.Path(recordsFile)); gone != nil || !strings.Contains(fmt.Sprint(err), "up is running") {
		t.Errorf("got %v and %v", err, gone)
	}
}

func TestProfileOfTheOtherKindOfMachinesIsRefusedBeforeABake(t *testing.T) {
	exchange := strings.NewReplacer("vault/vm", "vault/container", "vault/container", "vault/vm", `"tpm"`, `"none"`)
	for _, p := range []clusterdir.Platform{Platform{}, Containers{}} {
		dir := newDirectoryOf(t, p)
		r := &clusterdir.Run{Dir: dir, Provider: must.Get(p.Open(dir))}
		must.Get(bake.Plan(t.Context(), r, clusterdir.View{}, false))
		template := must.Get(os.ReadFile(dir.Path(bake.TemplateFile)))
		write(t, dir, bake.TemplateFile, []byte(exchange.Replace(string(template))))
		if _, err := bake.Plan(t.Context(), r, clusterdir.View{}, false); !strings.Contains(fmt.Sprint(err), "is not for this cluster's") {
			t.Errorf("%s: %v", p.Name(), err)
		}
	}
}

func TestContainerIsRefusedANetworkThatItCannotHave(t *testing.T) {
	dir := newDirectoryOf(t, Containers{})
	content := must.Get(os.ReadFile(dir.Path(containersFile)))
	for block, fits := range map[string]bool{
		"ethernet \"main\" {\nmatch { name = \"eth0\" }\n}": true,
		`ethernet "main" {}`:         false,
		`ntp_servers = ["10.0.2.2"]`: false,
	} {
		write(t, dir, containersFile, bytes.Replace(content, []byte("firewall {"), []byte("network {\n"+block+"\n}\nfirewall {"), 1))
		_, err := Containers{}.Open(dir)
		if fits && err != nil || !fits && !strings.Contains(fmt.Sprint(err), "try-1: a container has no bond") {
			t.Errorf("%s: got %v", block, err)
		}
	}
}

func TestLabThatIsOffIsKnownToHaveNoObjectStore(t *testing.T) {
	dir := newDirectory(t)
	r := &clusterdir.Run{Dir: dir, Provider: must.Get(Platform{}.Open(dir))}
	if _, err := stores.Blocks(t.Context(), r); !errors.Is(err, stores.ErrNone) {
		t.Errorf("got %v", err)
	}
}

func TestLinkedStateIsNamedAndLeft(t *testing.T) {
	dir := newDirectory(t)
	l := must.Get(Open(dir))
	target := must.Get(filepath.EvalSymlinks(t.TempDir()))
	must.NoError(t, os.Symlink(target, dir.Path(stateDir)))
	if got := l.LinkedState(); got != target {
		t.Errorf("the link leads to %q", got)
	}
	must.NoError(t, l.Remove(t.Context()))
	must.Get(os.Stat(target))
	must.NoError(t, os.Mkdir(dir.Path(stateDir), 0o700))
	if got := l.LinkedState(); got != "" {
		t.Errorf("a folder leads to %q", got)
	}
}

func TestMachinesReachOnlyThePortsThatTheirFileNames(t *testing.T) {
	dir := newDirectoryOf(t, Containers{})
	egress := `egress = ["host.lab:5432", "10.0.2.3:636", "db.example.net:3306", "10.0.2.0/24:22", "10.0.2.3"]`
	content := must.Get(os.ReadFile(dir.Path(containersFile)))
	write(t, dir, containersFile, regexp.MustCompile(`(?m)^ *egress += \[\]`).ReplaceAll(content, []byte(egress)))
	for port, want := range map[uint16]bool{5432: true, 636: true, 3306: false, 22: false, 80: false} {
		if got := must.Get(namesHostPort(dir, port)); got != want {
			t.Errorf("port %d: got %t, want %t", port, got, want)
		}
	}
}
