package shares

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestSharesOutliveTheFirstCloneAndTheFirstMachine(t *testing.T) {
	s := newSite(t)
	s.fetch("alice")
	s.newComputer("alice")
	must.NoError(t, os.RemoveAll(s.roots[0]))
	s.requireTasks("shares of alice, bob, carol that the directory lacks")
	s.up()
	s.requireTasks("bob must prove", "carol must prove")
	if !s.state().AwaitsFirstProofs() {
		t.Error("the cluster is ready with one proof")
	}
	s.keeper("bob").RecordProofs(t.Context())
	s.requireProven("alice", "bob")
	if s.state().AwaitsFirstProofs() {
		t.Error("the cluster is not ready with two proofs")
	}
}

func TestNodeKeepsAShareThatCannotBeDeposited(t *testing.T) {
	s := newSite(t)
	k := s.keeper("bob")
	pending := must.Get(holder.Outstanding(t.Context(), clusterdir.Clients(k.view.Nodes)))
	for _, root := range s.roots {
		must.NoError(t, os.MkdirAll(keyshares.Deposits(root).Path(pending[1].Envelope), 0o700))
	}
	_, err := k.holder.Fetch(t.Context(), pending)
	requireError(t, err, "store the encrypted shares")
	if !slices.Contains(s.state().view.Unfetched(), "bob") {
		t.Error("the node has deleted the share")
	}
}

func TestDamagedFileDoesNotCountAndIsRepaired(t *testing.T) {
	s := newProvenSite(t)
	c := s.copyOf("bob")
	intact := string(must.Get(c.Bytes()))
	for _, damaged := range []string{
		"",
		"<<<<<<< HEAD\n" + intact,
		strings.Replace(intact, "YWdl", "YWdm", 1),
		strings.Replace(intact, `"threshold": 2`, `"threshold": 1`, 1),
		strings.ReplaceAll(intact, c.Recipient, s.keys["carol"].Recipient().String()),
	} {
		s.write(Dir+"/"+c.FileName(), damaged)
		s.requireProven("alice", "carol")
		s.up()
		s.requireTasks()
	}
}

func TestOldAndFutureProofsAreRenewedWithoutWritingTheDirectory(t *testing.T) {
	s := newProvenSite(t)
	for _, days := range []int{-91, 400} {
		c := s.copyOf("bob")
		c.Proven = time.Now().AddDate(0, 0, days)
		for _, store := range []keyshares.Store{storeOf(s.dir), keyshares.Deposits(s.roots[0]), keyshares.Deposits(s.roots[1])} {
			must.NoError(t, store.Put(c))
		}
		s.requireTasks("bob must prove")
		r, v := s.observe("bob")
		if tasks := Prove(t.Context(), r, v).Tasks(); len(tasks) > 0 {
			t.Errorf("bob's own status has the tasks %q", tasks)
		}
		s.requireTasks()
		if !s.copyOf("bob").Proven.Equal(c.Proven) {
			t.Error("a holder has written into the directory")
		}
	}
}

func TestFalseEnvelopeIsNeitherUsedNorSpread(t *testing.T) {
	s := newProvenSite(t)
	wrong := keyshares.CopyOf(must.Get(s.copyOf("bob").Encrypt([]byte("another secret"))), keyshares.Proof{})
	wrong.Proven = time.Now()
	must.NoError(t, storeOf(s.dir).Put(wrong))
	s.newComputer("bob")
	s.up()
	s.requireTasks(wrong.FileName() + " contradicts")
	r, v := s.observe("bob")
	for _, h := range []*holder.Holder{s.keeper("bob").holder, NewHolder(r, v.Session)} {
		if slices.ContainsFunc(h.Stored, func(e keyshares.Envelope) bool { return e.ID() == wrong.ID() }) {
			t.Error("bob would use it")
		}
	}
	s.remove(Dir + "/" + wrong.FileName())
	s.requireTasks()
}

func TestDifferencesFromTheDirectoryMakeARekeyDue(t *testing.T) {
	s := newProvenSite(t)
	must.NoError(t, os.Rename(s.dir.Path("keys/holders/carol.pub"), s.dir.Path("keys/holders/caroline.pub")))
	s.requireTasks()
	s.newKey("dave")
	s.requireTasks("dave has no key share")
	s.write(clusterdir.ThresholdFile, "3\n")
	s.requireTasks("says 3")
	s.remove("keys/holders/caroline.pub")
	s.requireTasks("carol is no longer a holder")
	s.newKey("bob")
	s.requireTasks("share of bob is encrypted to an earlier key")
	s.requireProven("alice")
	requireError(t, s.keeper("bob").CheckOwn(), "shares move")
}

func TestEarlierKeyOfAMovedShareHasATaskUntilARekeyOrItsDestruction(t *testing.T) {
	s := newProvenSite(t)
	move := func() (earlier string) {
		s.t.Helper()
		k := s.keeper("bob")
		c := k.present().forKey(s.keys["bob"].Recipient().String())[0]
		secret := must.Get(k.holder.Open(c.Envelope))
		earlier = c.Recipient
		s.newKey("bob")
		c.Recipient = s.keys["bob"].Recipient().String()
		moved := keyshares.CopyOf(must.Get(c.Encrypt(secret)), keyshares.Proof{})
		k.learn(moved, onThisComputer)
		k.known.prove(moved)
		must.Get(k.Write())
		s.up()
		s.requireTasks("--destroyed bob")
		return earlier
	}
	must.NoError(t, keys.DeclareDestroyed(s.dir, []string{keys.Fingerprint(move())}))
	s.requireTasks()

	public := move()
	earlier := keys.Fingerprint(public)
	s.makeShares("second")
	s.fetch("alice", "bob", "carol")
	s.up()
	s.requireTasks()
	bob := keyshares.Holder{Name: "bob", Key: s.keys["bob"].Recipient().String()}
	if got := s.state().allEarlierKeys(bob); !slices.Equal(got, []string{earlier}) {
		t.Errorf("after the rekey, bob could declare %v destroyed, want %s", got, earlier)
	}

	var grants map[string]any
	must.NoError(t, json.Unmarshal(must.Get(os.ReadFile(s.dir.Path(clusterdir.GrantsFile))), &grants))
	owners := keyshares.Roster{Threshold: 2, Holders: []keyshares.Holder{{Name: "bob", Key: public}}}
	grants["splits"] = []map[string]any{{"generation": keyfile.GenerationOf(""), "roster": owners}}
	s.write(clusterdir.GrantsFile, string(must.Get(json.Marshal(grants))))
	s.requireTasks("a part of the directory key")
	must.NoError(t, keys.DeclareDestroyed(s.dir, []string{earlier}))
	s.requireTasks()
}

func TestRekeyKeepsTheEarlierSetAndEndsTheWaitForALostKey(t *testing.T) {
	s := newSite(t)
	s.fetch("alice", "bob")
	first := s.required
	s.newKey("carol")
	s.up()
	s.makeShares("second")
	s.fetch("alice", "bob", "carol")
	s.up()
	s.requireTasks()
	if e := s.state().Evidence(first); !e.Enough() || e.Current {
		t.Errorf("the earlier set: got %+v", e)
	}
	if owners := s.state().view.Unfetched(); len(owners) > 0 {
		t.Errorf("the nodes still wait for %v", owners)
	}
}

// The same holders rekey because a share has leaked. A restore of an older backup makes that share valid again.
func TestRekeyThatARestoreHasUndoneIsDueAgain(t *testing.T) {
	s := newProvenSite(t)
	first := s.required
	s.makeShares("second")
	s.fetch("alice", "bob", "carol")
	s.up()
	s.requireTasks()

	s.required = first
	s.requireTasks("older key shares")

	s.makeShares("third")
	s.fetch("alice", "bob", "carol")
	s.up()
	s.requireTasks()
}

func TestRekeyThatASecondRestoreHasUndoneIsDueAgain(t *testing.T) {
	s := newProvenSite(t)
	rekey := func(name string) raftdata.Keys {
		s.makeShares(name)
		s.fetch("alice", "bob", "carol")
		s.up()
		return s.required
	}
	first := s.required
	second := rekey("second")
	s.required = first
	rekey("third")

	s.required = second

	s.requireTasks("older key shares")
}

// Holders also prove the shares of a cancelled rekey, so nothing tells it from one that a restore has undone.
func TestCancelledRekeyIsNotBlamedOnARestoreAlone(t *testing.T) {
	s := newProvenSite(t)
	first := s.required
	s.makeShares("cancelled")
	s.fetch("alice", "bob")
	s.up()

	s.required = first

	s.requireTasks("that rekey was not finished")
}

func TestRekeyThatTooFewHaveProvenIsNotTakenForUndone(t *testing.T) {
	s := newProvenSite(t)
	first := s.required
	s.makeShares("cancelled")
	s.fetch("alice")
	s.up()

	s.required = first

	if reasons := s.state().rekeyReasons(); len(reasons) > 0 {
		t.Errorf("a rekey is due: %q", reasons)
	}
}

func TestRestoreWarningCountsTheSharesOfTheArchive(t *testing.T) {
	s := newProvenSite(t)
	first := s.required
	s.newKey("bob")
	s.newKey("carol")
	s.makeShares("second")
	s.fetch("alice", "bob", "carol")
	s.up()

	for data, want := range map[raftdata.Keys]string{
		first:                                 "have their holders ready. Present holders have recently proven 1 of them, and the threshold is 2.",
		{Rekey: "unknown", Digest: "unknown"}: "does now. The directory contains none of them.",
	} {
		if got := s.state().RestoreWarning(data); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want it to end with %q", got, want)
		}
	}
	if got := s.state().RestoreWarning(s.required); got != "" {
		t.Errorf("for the present shares: got %q", got)
	}
}

func TestKeyChangeBelowTheThresholdIsRefusedButAdmitsNewcomers(t *testing.T) {
	for name, start := range map[string]func(*testing.T) *site{"with envelopes": newProvenSite, "without": newSite} {
		t.Run(name, func(t *testing.T) {
			s := start(t)
			s.newKey("bob")
			must.NoError(t, must.Get(s.state().CheckKeyChange()).Err)
			s.newKey("carol")
			s.newKey("dave")
			refusal := must.Get(s.state().CheckKeyChange())
			requireError(t, refusal.Err, "shares of bob, carol")
			if len(refusal.Admitted) != 1 || refusal.Admitted[0].Name != "dave" {
				t.Errorf("%v are admitted, want dave", refusal.Admitted)
			}

			s.remove("keys/holders/carol.pub")
			refusal = must.Get(s.state().CheckKeyChange())
			if refusal.Err == nil || len(refusal.Admitted) != 3 {
				t.Errorf("while carol keeps her grant, bob can get his: got %v", refusal)
			}
			s.makeShares("second")
			must.NoError(t, must.Get(s.keeper("alice").CheckKeyChange()).Err)
		})
	}
}

func TestDeletedHolderLeavesNoThresholdThatRequiresAll(t *testing.T) {
	s := newProvenSite(t)
	s.write(clusterdir.ThresholdFile, "2")
	s.remove("keys/holders/carol.pub")
	tasks := s.state().Tasks()
	if len(tasks) != 1 || !strings.Contains(tasks[0].Text, "every holder would be required") {
		t.Errorf("got %v", tasks)
	}
	wish := keyshares.Roster{}
	rekey := &holder.Connection{Holder: &holder.Holder{Say: func(string) {}}}
	rekey.Purpose = keyshares.Rekey
	_, err := s.state().Complete(wish, rekey)
	requireError(t, err, "every holder would be required")
	wish.Threshold = 2
	must.Get(s.state().Complete(wish, rekey))

	beforeFirstStart := s.state()
	beforeFirstStart.view = clusterdir.View{}
	requireError(t, must.Get(beforeFirstStart.CheckKeyChange()).Err, "every holder would be required")
	s.newKey("dave")
	beforeFirstStart = s.state()
	beforeFirstStart.view = clusterdir.View{}
	must.NoError(t, must.Get(beforeFirstStart.CheckKeyChange()).Err)
}

func TestRunningRekeyIsTheFirstTaskAndNamesTheHoldersOfItsStage(t *testing.T) {
	s := newProvenSite(t)
	s.remove("keys/holders/bob.pub")
	s.newKey("dave")
	s.remove(Dir + "/" + s.copyOf("carol").FileName())
	r, v := s.observe("alice")
	for stage, want := range map[string]string{"approving": "1 more of alice, bob, carol must", "proving": "1 more of alice, carol, dave must"} {
		v.Nodes[0].Status.Shares.Ceremonies = []operator.CeremonyStatus{{Purpose: "rekey", Stage: stage, Progress: 1, Required: 2}}
		tasks := Read(r, v).Tasks()
		if len(tasks) != 2 || !strings.Contains(tasks[0].Text, want) || tasks[0].Commands[0] != r.Dir.Command("rekey approve") {
			t.Errorf("%s: got %q", stage, tasks)
		}
	}
}

func TestLeavingAdminsCountAsHoldersWhileNoEnvelopeIsKnown(t *testing.T) {
	s := newSite(t)
	grants := string(must.Get(os.ReadFile(s.dir.Path(clusterdir.GrantsFile))))
	s.write(clusterdir.GrantsFile, strings.ReplaceAll(grants, `"holder"`, `"admin"`))
	s.remove("keys/holders/bob.pub")
	s.remove("keys/holders/carol.pub")
	requireError(t, must.Get(s.state().CheckKeyChange()).Err, "shares of bob, carol")
}
