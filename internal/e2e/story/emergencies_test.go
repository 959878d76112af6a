//go:build bake

package story

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
)

// stage requires that a drill breaks the cluster, and names its page.
func (e *emergency) stage(name, topic string) {
	e.types("imagebuild lab drill prod --yes "+name, "imagebuild help "+topic)
	e.types("! imagebuild lab drill prod --yes --finish", "the drill is not over")
	e.inDrill = true
}

func (e *emergency) requireRecovery() {
	if e.inDrill {
		e.repeats("imagebuild lab drill prod --yes --finish")
	}
	if len(e.waiting) > 0 {
		for _, holder := range e.waiting {
			holder.Stop(os.Interrupt)
		}
		e.types(upProd) // It records the proofs of those holders.
	}
	e.requireHealth()
	if e.returnsToEarlierData {
		e.writer.ForgetUnsaved(e.t)
	}
	e.requireCurrentMarks()
	e.awaitService()
}

// requireCurrentMarks requires that every member would recognize its cluster while its own server is down.
func (e *emergency) requireCurrentMarks() {
	e.repeats(loginProd + "id=$(" + printClusterID + `); test -n "$id"
		for mark in prod/lab.state/prod-*` + cluster.DefaultStateDir + `/member; do cat "$mark"; grep -q "$id" "$mark"; done`)
}

func (e *emergency) cutPower() {
	e.prometheus.Fired(e.t) // Those are of earlier chapters.
	logged := e.writer.mark()
	e.types(loginProd + "vault kv get secret/first; imagebuild snapshot fetch prod")
	e.writer.RequireWrites(e.t)
	e.types("imagebuild lab kill prod --yes; imagebuild lab status prod", "The lab is off.")
	e.types("imagebuild audit prod --path secret/first --operation read 2>&1 || echo exit status $?",
		"alice", "secret/data/first", "cannot be asked", "exit status 1")
	e.pagesOutage("prod-1 is unreachable", "help power-cut")
	e.followToEnd()
	e.awaitService()
	e.requireNoPage(noActiveNode)
	e.writer.requireInLog(e.user, logged)
}

func (e *emergency) expireCertificates() {
	e.stage("all-certificates-expired", "expired-certificates")
	e.prometheus.AwaitPending(e.t, "StrongroomExpiryCritical", 2*time.Minute) // The cluster keeps its active node.
}

func (e *emergency) damageNode() {
	e.types("imagebuild lab kill prod --yes prod-3")
	e.types("cd prod/lab.state/prod-3-*" + servertest.Product().Data + "; head -c 65536 /dev/urandom >raft/raft.db")
	e.begins("alice", "imagebuild lab start prod --yes prod-3") // It would wait for the server.
	e.prometheus.AwaitPending(e.t, "StrongroomNodeNotServing", 3*time.Minute)
}

func (e *emergency) loseLogins() {
	e.hadRootToken = true
	e.types("cp carol/" + identityFile + " " + identityFile) // The drill needs enough shares.
	e.stage("all-logins-lost", "lost-logins")
	e.types("rm " + identityFile)
	e.prometheus.AwaitPending(e.t, "StrongroomRolesUnreadable", lookingTime)
}

// fillDisks shrinks the file system that the machines share, and lets an application fill the rest.
func (e *emergency) fillDisks() {
	// A container ends if its console cannot be written.
	e.types(`for log in prod/lab.state/lab.log prod/lab.state/*/console.log; do fallocate --keep-size --length 16M "$log"; done`)
	var disk syscall.Statfs_t
	must.NoError(e.t, syscall.Statfs(e.disks, &disk))
	enlarge := func() { e.resizeDisks(disk.Blocks * uint64(disk.Bsize)) }
	e.t.Cleanup(enlarge)
	const room = 16 << 20
	e.resizeDisks((disk.Blocks-disk.Bfree)*uint64(disk.Bsize) + room)
	e.types(loginProd + `export VAULT_CLIENT_TIMEOUT=10 VAULT_MAX_RETRIES=0
		for i in $(seq 200); do
			head -c 300000 /dev/urandom | base64 | vault kv put secret/ballast-$i value=- >/dev/null || exit 0
		done
		false`)
	e.prometheus.AwaitPending(e.t, "StrongroomDataPartitionFull", 2*time.Minute)

	e.followUntil("--wait")
	enlarge()
}

func (e *emergency) resizeDisks(size uint64) {
	must.NoError(e.t, syscall.Mount("none", e.disks, "", syscall.MS_REMOUNT|syscall.MS_NOSUID|syscall.MS_NODEV, fmt.Sprint("size=", size)))
}

func (e *emergency) loseQuorum() {
	e.returnsToEarlierData = true // The last member may lack the last writes.
	e.stage("lost-quorum", "lost-quorum")
	e.pagesOutage("prod-1 is leaderless", "help lost-quorum")
	e.followUntil("--replace-machine")
	e.types("! imagebuild lab start prod --yes prod-2", "could form a second cluster")
	e.repeats("imagebuild lab status prod | grep leader")

	// The page says to repeat the replacement for prod-3, which is what this step of the drill does.
	e.followUntil("imagebuild up prod\n")
	e.types("imagebuild lab drill prod --do new-machines --yes || true", "must unseal prod-3")
	e.types(asHolder("bob") + "imagebuild unseal prod --yes")
}

func (e *emergency) loseCluster() {
	e.returnsToEarlierData = true
	e.stage("restore-into-a-new-cluster", "restore")
	e.pagesOutage()
	e.followToEnd()
	e.awaitService()
	e.requireNoRootToken()
}

// damageData deletes the secret after a backup, and gets it back. It then overwrites it, and in the slow tests also rekeys.
// The roll-back undoes both.
func (e *emergency) damageData() {
	e.returnsToEarlierData = true
	e.types("imagebuild snapshot take prod --yes; imagebuild snapshot fetch prod")
	backups := must.Get(filepath.Glob(filepath.Join(e.home, "prod/backups/*.snap.age")))
	backup := filepath.Base(slices.Max(backups))
	id := strings.TrimSpace(e.types(`variables=$(imagebuild login prod 2>/dev/null); eval "$variables"; ` + printClusterID))
	for _, s := range e.steps {
		s.Text = strings.NewReplacer("BACKUP", backup, " ID", " "+id, "alice.txt", ".ssh/id_ed25519", "bob.txt", "bob/.ssh/id_ed25519").Replace(s.Text)
	}
	e.types(loginProd + "vault kv metadata delete secret/first; vault kv put secret/later password=newer")
	e.followUntil("snapshot rehearse")
	e.followNext()
	e.types(loginProd+"vault kv get -field=password secret/first; vault kv get -field=password secret/later", "example", "newer")

	e.types(loginProd + "vault kv put secret/first password=damaged")
	if testsuite.Slow { // A rekey takes more than two minutes.
		e.rekey()
	}
	e.followUntil("snapshot restore")

	e.generateRootToken()
	if testsuite.Slow {
		e.awaitAlert(rootTokenUsed, 8*time.Minute) // The agent reuses an answer for five minutes.
	}
	e.followNext()
	if testsuite.Slow {
		e.types("imagebuild status prod || true", "older key shares")
		e.followUntil("imagebuild status")
		e.rekey()
	}
}

// loseAddresses switches the machines off, so that they answer at no address. The last write is in no backup.
func (e *emergency) loseAddresses() {
	const listDisks = "ls -d prod/lab.state/prod-*"
	disks := e.types(listDisks)
	e.types(loginProd + "vault kv put secret/last password=unsaved")
	bob := e.begins("bob", "imagebuild unseal prod --wait") // He confirms the founder too, which he may never have unsealed.
	bob.AwaitOutput(e.t, "staying until")
	bob.Stop(os.Interrupt)
	e.types("for name in prod-1 prod-2 prod-3; do imagebuild lab kill prod --yes $name; done")
	e.pagesOutage()
	e.followUntil("--wait")

	e.changeAddresses("10.0.2.65", "10.0.2.75", "10.0.2.66", "10.0.2.76", "10.0.2.67", "10.0.2.77")
	e.followToEnd()
	e.types("imagebuild status prod", "10.0.2.75", "10.0.2.76", "10.0.2.77")

	if testsuite.Slow {
		e.changeAddresses("10.0.2.76", "10.0.2.86")
		e.types(upProd+" || test $? = 3", "Let prod-2 join at 10.0.2.86")
		e.complete() // The holders have not confirmed its new node id.
		e.repeats(loginProd + "vault operator raft list-peers | grep 10.0.2.86")
	}
	e.repeats(loginProd + "vault kv get secret/last | grep unsaved")
	e.types(listDisks, strings.Fields(disks)...)
}

func (e *emergency) changeAddresses(oldAndNew ...string) {
	file := filepath.Join(e.home, "prod", containersFile)
	moved := strings.NewReplacer(oldAndNew...).Replace(string(must.Get(os.ReadFile(file))))
	must.NoError(e.t, os.WriteFile(file, []byte(moved), 0o600))
}

func (e *emergency) loseShare() { e.makeAgeKey("carol") }
