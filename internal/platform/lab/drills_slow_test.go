//go:build slow

package lab

import (
	"testing"
)

// TestLabInContainersSurvivesItsDrills follows docs/guides/emergencies.md as the owner of a directory does.
func TestLabInContainersSurvivesItsDrills(t *testing.T) {
	u := newUser(t, emptyDisk(t), "--platform container")
	u.start()

	u.types("imagebuild lab kill try try-3; imagebuild lab start try try-3", "imagebuild unseal try")
	u.types("imagebuild lab replace try try-2 --dry-run || echo exit status $?", "try-2", "exit status 2")
	u.types(up)

	u.practise("a-node-does-not-start", func() {
		u.repeats("imagebuild lab log try try-3 | grep -a FAILED")
		u.types("imagebuild lab drill try --do new-certificates; " + up)
	})
	u.practise("all-certificates-expired", func() { u.types("imagebuild certificate sign try --yes") })
	u.practise("all-logins-lost", func() {
		u.types(`imagebuild unseal try --wait --yes & trap "kill $!" EXIT
			imagebuild node recover generate-root try --yes
			imagebuild generate-root start try --for owner=try/keys/holders/owner.pub --yes
			imagebuild generate-root approve try --yes
			imagebuild shares fetch try --yes
			root=$(imagebuild shares print try root-token)
			VAULT_TOKEN=$root imagebuild roles trust try try/keys/ca.pem --with-token --yes
			` + login + `VAULT_TOKEN=$root vault token revoke -self
			imagebuild node restart try --all --yes`)
		u.types(up) // The restart leaves its last node sealed.
	})
	u.practise("lost-quorum", func() {
		u.repeats("imagebuild node status try | grep leaderless")
		u.types("imagebuild node recover try --yes; imagebuild unseal try --yes")
		u.types("! imagebuild lab start try try-2", "could form a second cluster")
		u.repeats("imagebuild lab status try | grep leader")
		u.types("imagebuild lab drill try --do new-machines --yes")
	})
	u.practise("restore-into-a-new-cluster", func() { u.types(up + " --restore try/backups --replace-machine try-1,try-2,try-3") })
	u.types(getSecret, "example")
}

// practise requires that a drill breaks the cluster, and that up and status accept it after the repair.
func (u *user) practise(drill string, repair func()) {
	u.types("imagebuild lab drill try "+drill, "emergencies.md#"+drill)
	u.types("! imagebuild lab drill try --finish", "the drill is not over")
	repair()
	u.repeats("imagebuild lab drill try --finish")
	u.types(upToDate + "; imagebuild status try")
}

// repeats runs a script until it succeeds. After lost logins, the agents take up to five minutes to log in again.
func (u *user) repeats(script string) {
	u.t.Helper()
	u.types("for attempt in $(seq 120); do if " + script + "; then exit; fi; sleep 3; done; false")
}
