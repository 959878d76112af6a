//go:build slow

package operations

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/failover"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

// receiveAudit accepts audit entries until the world ends.
func receiveAudit(t *testing.T, address string) {
	listener, err := net.Listen("tcp", address)
	must.NoError(t, err)
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go func() { _, _ = io.Copy(io.Discard, conn) }()
		}
	}()
}

// requireAudit waits until the active node lists devices with these paths.
func (s *site) requireAudit(paths ...string) auditdevice.Table {
	s.t.Helper()
	s.requireWhole()
	active, _ := s.roles()
	stored := must.Get(auditdevice.Read(s.t.Context(), failover.ReaderOf(s.servers[active], token)))
	if !slices.Equal(stored.Paths(), paths) {
		s.t.Fatalf("the devices are %q, want %q", stored.Paths(), paths)
	}
	return stored
}

func TestOpenBaoChangesAnAuditDeviceOnlyUnderANewName(t *testing.T) {
	t.Setenv(servertest.Choice, "openbao")
	s := newSite(t, servertest.OpenBao)
	if s == nil {
		return
	}
	const (
		changed  = "audit \"file\" { elide_list_responses = true }\n"
		renamed  = "audit \"file\" {\n name = \"file-2\"\n elide_list_responses = true\n}\n"
		receiver = world.Hub + ":6010"
		socket   = "audit \"socket\" { address = \"" + receiver + "\" }\n"
		conflict = "file/ differs from the stored one in elide_list_responses"
	)
	with := func(blocks string) nodeops.Reload { return nodeops.Reload{Content: []byte(config + blocks)} }
	s.requireReturn(s.admin, with(changed), conflict)
	s.requireReturn(s.admin, with(socket), "cannot connect to the socket of its new audit device")

	// A member that boots with the change reports it, and a reload repairs it.
	_, standbys := s.roles()
	i := standbys[0]
	s.machines[i].Kill()
	s.machines[i].Provide(map[string][]byte{node.CredentialConfig: []byte(config + changed)})
	s.machines[i].Start()
	eventually.Succeeds(t, "the member reports the conflict", world.Patience, func() error {
		if journal := s.machines[i].Journal("--unit=hostcheck.service"); !strings.Contains(journal, conflict) {
			return errors.New(journal)
		}
		return nil
	})
	must.NoError(t, errorOf(s.Reload(t.Context(), s.admin[i:][:1], with(""))))
	s.requireAudit("file/", "syslog/")

	receiveAudit(t, receiver)
	must.NoError(t, errorOf(s.Reload(t.Context(), s.admin, with(renamed+socket))))
	stored := s.requireAudit("file-2/", "socket/", "syslog/")

	active, _ := s.roles()
	_, taken, err := s.Snapshot(t.Context(), s.operator)
	must.NoError(t, err)
	archive := taken.Sinks[0].Archive
	path := filepath.Join(world.Directory, fmt.Sprint("node-", active+1), node.SnapshotDirectory, archive+".json")
	if listed := must.Get(snapshot.ParseManifest(must.Get(os.ReadFile(path)), archive)).Audit; !reflect.DeepEqual(listed, stored) {
		t.Errorf("the manifest lists %+v, want %+v", listed, stored)
	}

	changes, err := s.Reload(t.Context(), s.admin, with(renamed))
	must.NoError(t, errorOf(changes, err))
	if summary := changes[0].Result.Summary; !strings.Contains(summary, "loses the audit device socket/") {
		t.Errorf("the summary is %q", summary)
	}
	s.requireAudit("file-2/", "syslog/")
}
