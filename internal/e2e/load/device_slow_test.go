//go:build slow

package load

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/agent/logs"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/loadtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

func auditTag() string { return servertest.Product().ID + "-audit" }

func TestSecondDeviceKeepsWhatAFullPartitionMisses(t *testing.T) {
	r := newRoom(t)
	if r == nil {
		return
	}
	s := setup{fit: (*world.Node).ShrinkLogPartitions, seals: true}
	n := r.startNode(1, r.newImage(s), s)
	c := &cluster{nodes: []*world.Node{n}, devices: render.AuditDevices(servertest.Product(), nil), root: r.initialize(world.Subnet + "11")}
	r.configure(c)
	work := loadtest.Prepare(t, c.root, time.Hour)
	answered := 0
	request := func() error {
		err := c.root.Try(http.MethodPut, fmt.Sprint("cubbyhole/number-", answered), object{"a": "b"}, nil)
		if err == nil {
			answered++
		}
		return err
	}

	before := n.ProcessorTimes()
	latencies := loadtest.NewPacer(c.root).Run(t, 300, 10*time.Second, work.Read)
	t.Log("a read: ", profile([]round{{latencies: latencies, used: since(before, n.ProcessorTimes())}}))
	if log := n.Journal("--unit=hostcheck-syslog.service"); strings.Contains(log, "lacks entries") {
		t.Errorf("the device keeps entries that the file contains:\n%s", log)
	}

	auditFiller := fill(t, n.Path(servertest.Product().Audit))
	for range 100 {
		must.NoError(t, request())
	}
	eventually.Succeeds(t, "all entries are kept", world.Patience, func() error { return r.findAnswers(n, answered) })

	varFiller := fill(t, n.Path("/var"))
	eventually.True(t, "the server refuses requests that nothing records", world.Patience, func() bool { return request() != nil })
	must.NoError(t, os.Remove(varFiller))
	eventually.Succeeds(t, "the server answers again", world.Patience, request)
	eventually.Succeeds(t, "all entries are kept", world.Patience, func() error { return r.findAnswers(n, answered) })

	must.NoError(t, os.Remove(auditFiller))
	must.NoError(t, request())
	eventually.Succeeds(t, "the file works again", world.Patience, func() error { return r.findAnswers(n, answered) })
	if entries := n.Journal("--quiet", "--identifier="+auditTag()); entries != "" {
		t.Errorf("the journal on /var contains audit entries:\n%.1000s", entries)
	}
	if log := n.Journal("--unit=" + servertest.Product().Unit); !strings.Contains(log, "post-unseal setup complete") {
		t.Errorf("the journal lacks the server's own log:\n%.1000s", log)
	}
}

// fill takes all the room of a partition, also that which becomes free later, until the returned file is removed.
func fill(t *testing.T, directory string) string {
	filler := must.Get(os.Create(filepath.Join(directory, "filler")))
	take := func() {
		for block := make([]byte, 1<<20); ; {
			if _, err := filler.Write(block); err != nil {
				return
			}
		}
	}
	take()
	go func() {
		defer filler.Close()
		defer func() { _ = filler.Truncate(0) }()
		for t.Context().Err() == nil && unix.Access(filler.Name(), unix.F_OK) == nil {
			take()
			time.Sleep(20 * time.Millisecond)
		}
	}()
	return filler.Name()
}

// findAnswers looks for the responses to the numbered requests in the audit files, and in the pieces on both partitions.
func (r *room) findAnswers(n *world.Node, count int) error {
	audit := n.Path(servertest.Product().Audit)
	var log strings.Builder
	for _, name := range must.Get(filepath.Glob(filepath.Join(audit, logs.AuditFile+"*"))) {
		content, _ := os.ReadFile(name) // It may have been sealed meanwhile.
		log.Write(append(content, '\n'))
	}
	var decompressor audittrail.Decompressor
	for _, directory := range []string{n.Path(node.MissedAuditDirectory), audit + "/outbox"} {
		store := audittrail.In(snapshot.File{Directory: directory}, "prod")
		for _, listed := range must.Get(store.ListSince(r.t.Context(), time.Time{})) {
			content, err := store.Get(r.t.Context(), listed.Piece)
			if err != nil {
				return err
			}
			opened := must.Get(audittrail.Open(listed.Piece, content, r.backupKey))
			must.Get(io.Copy(&log, must.Get(decompressor.Lines(opened))))
		}
	}
	found := map[int]bool{}
	for line := range strings.Lines(log.String()) {
		var number int
		_, rest, _ := strings.Cut(line, `"path":"cubbyhole/number-`)
		if _, err := fmt.Sscanf(rest, "%d", &number); err == nil && strings.Contains(line, `"type":"response"`) {
			found[number] = true
		}
	}
	var missing []error
	for number := range count {
		if !found[number] {
			missing = append(missing, fmt.Errorf("no response to request %d", number))
		}
	}
	return errors.Join(missing...)
}
