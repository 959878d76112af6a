package clusterstatus

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/backupapi"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/cluster/snapshot/snapshottest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/clusterdir/credentials"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/node/binding"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
	"github.com/strongroom/strongroom/internal/vault/sealhealth"
)

// bucket is an object store that only the nodes reach.
type bucket struct{ snapshot.File }

func (bucket) Name() string { return "s3:backups" }

// served is a cluster whose nodes hand out their archives and their recovery key.
type served struct {
	*cluster
	sink      snapshot.Sink
	diskKeyTo string
	clone     cloner
}

func (s *served) useBucket() string {
	folder := s.t.TempDir()
	s.sink = bucket{snapshot.File{Directory: folder}}
	s.each(func(n *operator.NodeStatus) { n.Backups.InStore = true })
	return folder
}

func usualBackup() snapshottest.Backup {
	return snapshottest.Backup{Age: time.Hour, Recipient: recipientIn(clusterdir.BackupPublicKey)}
}

// start returns the means to connect as a role.
func (s *served) start() func(operator.Role) *clusterdir.Run {
	sinks := func() (string, []snapshot.Sink, error) { return "prod", []snapshot.Sink{s.sink}, nil }
	handlers := backupapi.Archivist{Open: sinks}.Handlers()
	handlers[operator.Escrow] = func(context.Context, *worker.Call) (any, error) {
		return messages.Escrow{Files: [][]byte{must.Get(keyfile.Encrypt([]byte("key"), s.diskKeyTo))}}, nil
	}
	operators := operatortest.NewSite(s.t)
	address := operators.Start("a", handlers).Address
	s.write("alice.txt", []byte(personalKeys["alice"].String()))

	return func(role operator.Role) *clusterdir.Run {
		session := must.Get(nodeclient.Open(operators.ContextFile(operators.Issue(role)), "test"))
		s.t.Cleanup(session.Close)
		for i := range s.Nodes {
			s.Nodes[i].Node = must.Get(session.Nodes(address))[0]
		}
		r := &clusterdir.Run{Dir: s.dir, Provider: s.site, Platforms: s.site.platforms(), Access: reader{}}
		if role == operator.Admin {
			r.Access = must.Get(credentials.Open(s.dir, holder.NewIdentity(s.dir.Path("alice.txt"), nil)))
		}
		return r
	}
}

func (s *served) requireGaps(r *clusterdir.Run, want string) (shown string) {
	s.t.Helper()
	c := &collector{run: r, view: s.View, clone: s.clone, Report: &Report{Time: time.Now()}}
	c.checkRecovery(s.t.Context(), shares.Read(r, s.View))
	c.requireTaskForGaps()

	var kinds []string
	for _, gap := range c.Recovery.Gaps {
		kinds = append(kinds, gap.Kind)
	}
	shown = fmt.Sprint(c.Summary(), c.Tasks)
	passesWithGaps := want != "" && (c.Recovery.Proven || len(c.Tasks) == 0)
	if strings.Join(kinds, " ") != want || passesWithGaps {
		name, _ := r.Access.Person()
		s.t.Errorf("%s finds the gaps %v, want %q: %s", name, kinds, want, shown)
	}
	return shown
}

func (s *served) requirePlan(r *clusterdir.Run, want string) {
	s.t.Helper()
	var verbs []string
	for _, step := range must.Get(backups.Plan(s.t.Context(), r, s.View)) {
		verbs = append(verbs, strings.Fields(step.Title)[0])
	}
	if strings.Join(verbs, " ") != want {
		s.t.Errorf("up plans %v, want %q", verbs, want)
	}
}

var afterRekey = raftdata.Keys{Shamir: true, Rekey: "second", Digest: "digest"}

var evidenceCases = map[string]struct {
	change        func(*served)
	admin, reader string // the kinds of their gaps
	shown         string // to one of them
	plan          string
}{
	"complete":          {func(*served) {}, "", "", "with the shares of alice, bob", ""},
	"all machines gone": {func(s *served) { s.Nodes = nil }, "", "", "Last backup 3 hours ago", ""},
	"after a shrink": {func(s *served) {
		s.each(func(n *operator.NodeStatus) { n.Backups.Taken.At = time.Now().Add(-9 * time.Hour) })
	}, "", "", "Last backup 3 hours ago", ""},
	"deleted copies": {func(s *served) { s.remove("backups/*.age") }, "backup", "backup", "only an admin can fetch", "Copy"},
	"old copy":       {func(s *served) { s.replaceBackup(snapshottest.Backup{Age: 5 * expiry.Day}) }, "backup", "backup", "5 days ago", "Copy"},
	"copy from the future": {func(s *served) { s.replaceBackup(snapshottest.Backup{Age: -99 * expiry.Day}) },
		"backup", "backup", "no recent backup", "Copy"},
	"copy of an earlier cluster": {func(s *served) {
		must.Do(s.dir.UpdateRecord(func(r *clusterdir.Record) { r.ClusterID = "later" }))
		s.Nodes = nil
	}, "backup", "backup", "no backup was found", ""},
	"flipped bit": {func(s *served) {
		name := "backups/" + s.addBackup(usualBackup()).Archive
		content := must.Get(os.ReadFile(s.dir.Path(name)))
		content[len(content)-1] ^= 1
		s.write(name, content)
	}, "backup", "backup", "usable backup is that of 3 hours ago", "Take Copy"},
	"other recipient": {func(s *served) { s.replaceBackup(snapshottest.Backup{Age: time.Hour, Recipient: publicKey("bob")}) },
		"backup_key", "backup_key", "does not open", "Take Copy"},
	"manifest of an earlier release": {func(s *served) {
		m := s.addBackup(usualBackup())
		m.Keys = raftdata.Keys{}
		s.write("backups/"+m.Archive+".json", must.Get(json.Marshal(m)))
	}, "", "shares", "does not name its key shares", ""},
	"no snapshot block": {func(s *served) { s.each(func(n *operator.NodeStatus) { n.Backups = nil }) }, "backup", "backup", "snapshot block", ""},
	"bucket that only the nodes know": {func(s *served) {
		s.remove("backups/*.age")
		usualBackup().Write(s.t, s.useBucket())
	}, "backup", "", "in s3:backups", ""},
	"emptied bucket": {func(s *served) {
		s.remove("backups/*.age")
		s.useBucket()
	}, "backup", "backup", "store contains no recent backup", "Take Copy"},
	"given image":    {func(s *served) { s.write(bake.GivenFile, []byte("{}")) }, "image", "image", "only tries an image", ""},
	"unproven share": {func(s *served) { s.remove("keys/shares/*bob*.proof") }, "shares", "shares", "1 of the 2", ""},
	"rekey":          {func(s *served) { s.addShares(afterRekey, time.Now()) }, "", "", "yes", "Take Copy"},
	"rekey after a lost share": {func(s *served) {
		s.remove("keys/shares/*bob*")
		s.addShares(afterRekey, time.Now())
	}, "shares", "shares", "shares of the bootstrap", "Take Copy"},
	"auto-unseal": {func(s *served) { s.useTransit() }, "", "", "yes", ""},
	"changed seal": {func(s *served) {
		s.useTransit()
		s.replaceBackup(usualBackup())
	}, "seal", "seal", "change of the seal", "Take Copy"},
	"other key of the seal": {func(s *served) {
		s.useTransit()
		s.replaceBackup(snapshottest.Backup{Age: time.Hour, Seal: "transit", SealKey: "retired"})
	}, "seal", "seal", "earlier key of the seal", "Take Copy"},
	"seal that fails": {func(s *served) {
		s.useTransit()
		s.Nodes[1].Status.Seal = &sealhealth.State{Type: "transit", Key: "unseal", Failure: "not found"}
	}, "seal", "seal", "cannot use its key unseal", ""},
	"restore test that the seal has left sealed": {func(s *served) {
		s.useTransit()
		s.each(func(n *operator.NodeStatus) { n.Backups.Rehearsed.Sealed = true })
	}, "seal", "seal", "no recent restore test", "Take Copy Test"},
	"seal that nobody has tried": {func(s *served) {
		s.useTransit()
		s.Nodes = nil
	}, "seal", "seal", "seal transit", ""},
	"sealed restore test": {func(s *served) { s.each(func(n *operator.NodeStatus) { n.Backups.Rehearsed.Sealed = true }) }, "", "", "not decrypted", ""},
	"failed restore test": {func(s *served) { s.each(func(n *operator.NodeStatus) { n.Backups.Rehearsed.Failed = true }) },
		"rehearsal", "rehearsal", "test FAILED", "Take Copy Test"},
	"no image":      {func(s *served) { s.remove("backups/*.zst") }, "image", "image", "needs the image", ""},
	"truncated key": {func(s *served) { s.write(clusterdir.SeedKey, directoryFiles()[clusterdir.SeedKey][:99]) }, "key_file", "key_file", "seed.key.age", ""},
	"key of another directory": {func(s *served) { s.write(clusterdir.SeedKey, must.Get(keyfile.Encrypt(nil, publicKey("bob")))) },
		"key_file", "", "only an admin's status", ""},
	"halves of two keys": {func(s *served) { s.write(clusterdir.SeedKey, directoryFiles()[clusterdir.SigningKey]) },
		"key_file", "", "is not the key of keys/seed.pub", ""},
	"missing password": {func(s *served) { s.write("rack.hcl", []byte(`password_file = "keys/bmc.age" # "keys/old.age"`)) },
		"key_file", "key_file", ": keys/bmc.age cannot", ""},
	"disk with another key": {func(s *served) { s.diskKeyTo = publicKey("bob") }, "recovery_key", "", "--replace-machine b", ""},
}

func (s *served) useTransit() {
	s.site.seal = "transit"
	s.remove("keys/shares/*")
	m := s.replaceBackup(snapshottest.Backup{Seal: "transit"})
	s.each(func(n *operator.NodeStatus) { n.Shares.Required = m.Keys })
}

func TestRecoveryRestsOnEvidenceAndUpClosesTheGaps(t *testing.T) {
	for name, test := range evidenceCases {
		t.Run(name, func(t *testing.T) {
			onNodes := snapshot.File{Directory: t.TempDir()}
			usualBackup().Write(t, onNodes.Directory)
			s := &served{cluster: healthyCluster(t), sink: onNodes, clone: sameCopy, diskKeyTo: recipientIn(clusterdir.RecoveryPublicKey)}
			s.Nodes[1].Status.Binding = &binding.Status{}
			test.change(s)
			connect := s.start()

			shown := s.requireGaps(connect(operator.Reader), test.reader)
			admin := connect(operator.Admin)
			shown += s.requireGaps(admin, test.admin)
			if !strings.Contains(shown, test.shown) {
				t.Errorf("no %q in %s", test.shown, shown)
			}
			if s.Serves() {
				s.requirePlan(admin, test.plan)
			}
			if strings.HasSuffix(test.plan, "Copy") {
				s.takeAndCopy()
				s.requireGaps(admin, "")
				s.requirePlan(admin, "")
			}
		})
	}
}

// takeAndCopy has the effect of those steps.
func (s *served) takeAndCopy() {
	next := snapshottest.Backup{Recipient: usualBackup().Recipient, Seal: s.site.seal, Rekey: s.Nodes[0].Status.Shares.Required.Rekey}
	s.addBackup(next)
	if store, isStore := s.sink.(bucket); isStore {
		next.Write(s.t, store.Directory)
	}
}

func TestCopyIsOnlyForThisComputerIfSomebodyHasFetchedOne(t *testing.T) {
	onNodes := snapshot.File{Directory: t.TempDir()}
	usualBackup().Write(t, onNodes.Directory)
	s := &served{cluster: healthyCluster(t), sink: onNodes}
	s.remove("backups/*.age")
	admin := s.start()(operator.Admin)
	isOnlyHere := func() bool { return must.Get(backups.Plan(t.Context(), admin, s.View))[0].OnlyCopiesHere }
	if !isOnlyHere() {
		t.Error("a fresh clone finds work for the cluster")
	}
	s.each(func(n *operator.NodeStatus) { n.Backups.Fetched = operator.BackupEvent{} })
	if isOnlyHere() {
		t.Error("a dry run would pass although nobody has fetched a backup")
	}
}
