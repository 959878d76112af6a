//go:build slow

package autoscaling_test

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/awsaccount"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
)

// life is a cluster with applications that write to it.
type life struct {
	*site
	writer *writer
}

func TestLifeOfACloud(t *testing.T) {
	s := newSite(t)
	if s == nil {
		return
	}
	l := &life{site: s}
	l.firstStart()
	l.terminateActiveNode()
	l.upgrade()
	l.loseAZone()
	l.loseTheQuorum()
	l.restoreFromAClone()
	l.destroy()
}

// requireWhole requires three voters, among them the given ones, and that nothing is left to do.
func (l *life) requireWhole(staying ...*awsaccount.Instance) {
	l.t.Helper()
	l.awaitInService()
	l.alice.Commit()
	l.alice.Expect(0, status, whole, "Recoverable      yes")
	l.alice.Expect(0, "imagebuild up "+cluster, "There is nothing to do")
	withDisk := slices.DeleteFunc(l.Instances(), func(i *awsaccount.Instance) bool { return !i.HasDisk() })
	if len(withDisk) != 3 || slices.ContainsFunc(staying, func(i *awsaccount.Instance) bool { return !i.HasDisk() }) {
		l.t.Fatalf("the instances are %s, want three that include %s", ids(withDisk), ids(staying))
	}
}

func ids(instances []*awsaccount.Instance) string {
	var all []string
	for _, i := range instances {
		all = append(all, i.ID)
	}
	return strings.Join(all, " ")
}

func (l *life) firstStart() {
	l.start()
	l.requireWhole(l.Instances()...)
	l.writer = l.startWriter()
	for _, action := range []string{"kms:Encrypt", "kms:Decrypt", "ec2:DescribeInstances", "s3:PutObject", "secretsmanager:CreateSecret"} {
		byNode := func(c awsaccount.Call) bool { return c.Caller != awsaccount.Admin && c.Action == action }
		if !slices.ContainsFunc(l.Calls(), byNode) {
			l.t.Errorf("no node has called %s", action)
		}
	}
}

// terminateActiveNode has the group do that. The node has to hand over, leave and release its hook, while a new one joins.
func (l *life) terminateActiveNode() {
	l.awaitInService()
	leaving := l.active()
	l.aws("autoscaling terminate-instance-in-auto-scaling-group --no-should-decrement-desired-capacity --instance-id " + leaving.ID)
	l.awaitTermination(leaving)
	l.awaitInService()
	released := slices.ContainsFunc(l.Calls(), func(c awsaccount.Call) bool {
		return c.Caller == leaving.ID && c.Action == "autoscaling:CompleteLifecycleAction"
	})
	if !released {
		l.t.Errorf("%s has not released its termination", leaving.ID)
	}
	l.alice.Expect(0, status, whole, "!"+leaving.ID, "!LOST")
	l.alice.Expect(0, "imagebuild audit "+cluster+" --since 1h --path sys/step-down")
	l.writer.requireNoFailure("the termination")
}

// upgrade changes the image and node.hcl, and requires that up starts no more machines than it has to.
func (l *life) upgrade() {
	old := l.Running()
	launched := len(l.Instances())
	l.alice.Edit("image/image.pkr.hcl", `# max_lease_ttl = .*`, `max_lease_ttl = "48h"`)
	l.alice.Edit("main.tf", `# extra_config = "server`, `extra_config = "server`)
	l.alice.Expect(0, up)
	l.awaitTermination(old...)
	l.requireWhole()
	const most = 4 // If the last spare starts in a zone that has a machine already, one more restores the balance.
	if started := l.Instances()[launched:]; len(started) > most {
		l.t.Errorf("the upgrade has started the machines %s", ids(started))
	}
	l.writer.requireNoFailure("the upgrade")
	for _, i := range l.Running() {
		if i.Image == old[0].Image {
			l.t.Errorf("%s still has the image %s", i.ID, i.Image)
		}
		if !bytes.Contains(i.UserData, []byte("ui = true")) {
			l.t.Errorf("%s has the node.hcl\n%s", i.ID, i.UserData)
		}
		if bytes.Contains(i.UserData, []byte("bootstrap {")) {
			l.t.Errorf("%s could start a second cluster", i.ID)
		}
	}
}

// loseAZone takes the active node's zone. The group replaces that machine in another zone, and keeps its disk.
func (l *life) loseAZone() {
	lost := l.active()
	l.LoseZone(lost.Zone)
	l.awaitMember(lost, "Terminating:Wait")
	l.Groups.Expire(lost.ID)
	l.awaitMember(lost, "Terminating:Retained")
	l.awaitInService(lost)
	l.writer.requireRecovery("the lost zone")
	l.alice.Expect(2, status, "has given up "+lost.ID)
	survivors := l.Running()
	printed := l.alice.Expect(0, up, "are in one zone")
	l.awaitTermination(lost)
	if !slices.Equal(l.Running(), survivors) {
		l.t.Errorf("up has replaced some of %s while the zone was lost", ids(survivors))
	}
	l.alice.Commit()

	l.RestoreZone(lost.Zone)
	l.Groups.Advance(10 * time.Minute) // The group avoids a zone in which a launch has failed recently.
	advice := regexp.MustCompile(`imagebuild up \S+ --replace-machine \S+`).FindString(printed)
	l.alice.Expect(2, status, "are in one zone", advice)
	l.alice.Expect(0, advice+" --yes")
	l.requireWhole()
	l.writer.requireNoFailure("the return to three zones")
	if !slices.ContainsFunc(l.Running(), func(i *awsaccount.Instance) bool { return i.Zone == lost.Zone }) {
		l.t.Errorf("no machine has returned to %s", lost.Zone)
	}
}

// lose cuts the power of some machines, and terminates them as the manual says.
func (l *life) lose(instances ...*awsaccount.Instance) {
	for _, i := range instances {
		i.Fail()
	}
	l.aws("ec2 terminate-instances --instance-ids " + ids(instances))
	l.awaitTermination(instances...)
}

// loseTheQuorum follows emergencies/lost-quorum.md. The active node survives, so it has every acknowledged write.
func (l *life) loseTheQuorum() {
	survivor := l.active()
	l.lose(slices.DeleteFunc(l.Running(), func(i *awsaccount.Instance) bool { return i == survivor })...)
	l.alice.Expect(3, status, "leaderless")
	l.alice.Expect(0, "imagebuild node recover "+cluster+" --yes", "the only member")
	l.alice.Expect(0, up)
	l.requireWhole(survivor)
	l.writer.requireRecovery("the lost quorum")
}

// restoreFromAClone follows emergencies/restore.md, on a computer that has no backup and no image.
func (l *life) restoreFromAClone() {
	l.writer.Stop()
	l.alice.Expect(0, "imagebuild snapshot take "+cluster+" --yes")
	l.lose(l.Running()...)
	l.alice = l.alice.Clone()
	eventually.True(l.t, "the group has started three empty machines", patience, func() bool {
		_, printed := l.alice.Try(status)
		return len(l.Running()) == 3 && strings.Count(printed, " uninitialized ") == 3
	})
	l.alice.Expect(3, status, "No node has any data", "--restore")
	l.alice.Expect(1, up, "are new, and have no data", "--restore")

	l.alice.Expect(0, "imagebuild snapshot fetch "+cluster+" --from-store --newest")
	restore := up + " --restore " + cluster + "/backups"
	refusal := l.alice.Expect(1, restore, "may still exist")
	names := regexp.MustCompile(`( --replace-machine \S+)+`).FindString(refusal)
	l.alice.Expect(0, restore+names, "!Bake")
	l.alice.Expect(0, up)
	l.requireWhole()
	l.writer.Finish(l.t)
}

func (l *life) destroy() {
	l.alice.Expect(0, "imagebuild destroy "+cluster+" --yes --cluster "+cluster, "The seal's key: arn:aws:kms:", "The bucket of the backups")
	l.awaitTermination(l.Instances()...)
	l.alice.Expect(0, "aws s3 ls s3://"+cluster+"-"+awsaccount.ID+"/snapshots/", ".snap.age")
	l.alice.Expect(1, up, "was destroyed")
}
