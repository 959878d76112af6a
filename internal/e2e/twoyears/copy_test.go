package twoyears

import (
	"bytes"
	"strings"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const database = "orders.example.net:5432"

// requireEgress looks at the node.hcl that is in effect.
func (s *story) requireEgress(want bool) {
	s.t.Helper()
	m := s.site.(*model)
	defer m.lock()()
	if len(m.machines) == 0 {
		s.t.Fatal("there is no machine")
	}
	for _, n := range m.machines {
		if bytes.Contains(n.files[seed.Config], []byte(database)) != want {
			s.t.Fatalf("a node has this node.hcl:\n%s", n.files[seed.Config])
		}
	}
}

// removeLab does what imagebuild lab remove does.
func (s *story) removeLab() {
	s.destroyAll()
	s.onDuty.write("prod/lab.state/machines.json", `{"schema": "strongroom.machines-state/v1"}`)
	must.NoError(s.t, machines.ForgetCluster(clusterdir.Directory(s.onDuty.path("prod"))))
}

// requireOnlyARealRestoreToReachTheDatabase restores a backup from before the last change of the directory.
func (s *story) requireOnlyARealRestoreToReachTheDatabase() {
	s.storeSecret()
	s.pass(3)
	s.settle()
	must.NoError(s.t, s.getBackups(s.onDuty.computer))
	archive, _, err := lastBackup(s.onDuty.computer)
	must.NoError(s.t, err)
	restore := up + " --restore " + archive
	s.onDuty.edit(`egress *= \[`, `egress = ["`+database+`", `)
	s.settle()

	drill := s.fork("practice")
	must.NoError(s.t, drill.getBackups(drill.onDuty.computer))
	for range 2 {
		s.details.Reset()
		drill.administer(restore, maxReferrals)
		drill.expect(drill.onDuty.computer, up, 0, "is a COPY")
		drill.expect(drill.onDuty.computer, "imagebuild status prod", hasTasks, "is a COPY")
		drill.requireEgress(false)
		if strings.Contains(s.details.String(), "git -C") {
			s.t.Fatal("the copy is told to commit")
		}
		drill.removeLab()
	}
	drill.administer(restore, maxReferrals)
	drill.onDuty.remove("prod/" + clusterdir.CopyDir)
	drill.administer(up, maxReferrals)
	drill.requireEgress(true)
	drill.destroyAll()

	s.removeLab()
	s.publish(s.onDuty.computer)
	s.details.Reset()
	s.administer(restore, maxReferrals)
	if strings.Contains(s.details.String(), "--allow-outdated") {
		s.t.Error("the restore has taken the directory for outdated")
	}
	s.requireEgress(true)
	s.requireSecrets()
}
