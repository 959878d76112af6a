package reconcile

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/holder"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/reconcile/comparison"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

var erase = Action{Step: clusterdir.Step{Title: "Erase", NeedsImage: true}, Kind: kindDestroy,
	Destroys: &platform.Destruction{Reason: platform.Replace}}

// A situation is a healthy cluster on a computer without the image, after some of these events.
var events = map[string]func(*up, *planner){
	"new": func(_ *up, f *planner) {
		f.record = clusterdir.Record{}
		f.view = viewOf(silent, silent, silent)
		f.backups = named("Rehearse")
	},
	"image": func(u *up, f *planner) {
		f.due.OtherImage = comparison.WithOtherImage(u.Run, f.view, clusterdir.Image{})
		f.image.Changed = true
	},
	"adopted": func(u *up, _ *planner) { u.Provider = threeNodes{adopted: true} },
	"old-server": func(_ *up, f *planner) {
		f.view = viewOf("standby", "standby", "standby", silent)
		f.view.Location.Nodes = f.view.Location.Nodes[:3]
	},
	"one-sealed": func(_ *up, f *planner) { f.view = viewOf("sealed", silent, silent) },
	"recovered": func(_ *up, f *planner) {
		f.view = viewOf("active", "sealed", "sealed")
		before := []operator.Member{{NodeID: "a", Voter: true}, {NodeID: "b"}, {NodeID: "c"}}
		f.view.Nodes[0].Status.Members = &operator.Members{Current: true, List: before[:1]}
		f.view.Nodes[1].Status.Members = &operator.Members{List: before}
		f.view.Nodes[2].Status.Members = &operator.Members{List: before}
	},
	"seal": func(u *up, f *planner) {
		u.Provider = threeNodes{seal: "transit"}
		f.record.Seal = "shamir"
	},
	"off": func(_ *up, f *planner) {
		f.view = viewOf(silent, silent, silent)
		f.machines.PowerOn = actions(kindPowerOn, named("Switch")...)
	},
	"silent":     func(_ *up, f *planner) { f.view = viewOf(silent, silent, silent) },
	"locked":     func(_ *up, f *planner) { f.view = viewOf("active", "standby", "locked") },
	"all-locked": func(_ *up, f *planner) { f.view = viewOf("locked", "locked", "locked") },
	"held":       func(_ *up, f *planner) { f.view = viewOf("active", "standby", "held") },
	"stranded":   func(_ *up, f *planner) { f.view = viewOf("active", "standby", "removed") },
	"doomed":     func(_ *up, f *planner) { f.view.Nodes[2].Status.Server.RefusesShares = true },
	"replace-b":  func(u *up, _ *planner) { u.Options.Replace = []string{"b"} },
	"dead":       func(_ *up, f *planner) { f.view = viewOf("active", "standby", silent) },
	"unrecorded": func(_ *up, f *planner) { f.record = clusterdir.Record{} },
	"config":     func(_ *up, f *planner) { f.due.OtherConfig = f.view.Nodes },
	"revoked":    func(_ *up, f *planner) { f.due.Revocations = named("Keep") },
	"grow": func(_ *up, f *planner) {
		f.machines.Add = actions(kindCreate, clusterdir.Step{Title: "Install", NeedsImage: true})
	},
	"shrink":  func(_ *up, f *planner) { f.machines.Remove = actions(kindDestroy, named("Remove")...) },
	"sealed":  func(_ *up, f *planner) { f.view = viewOf("active", "standby", "sealed") },
	"failing": func(_ *up, f *planner) { f.view.Nodes[1].Status.Verdict.Verdict = "fail" },
	"stale":   func(_ *up, f *planner) { f.stale = errors.New("outdated") },
	"blocked": func(_ *up, f *planner) { f.machines.Blocked = errors.New("no BMC") },
	"repair": func(_ *up, f *planner) {
		f.machines.Replace = []Action{erase}
		f.machines.Repairs = true
	},
	"erase":     func(_ *up, f *planner) { f.machines.Replace = []Action{erase} },
	"unsigned":  func(_ *up, f *planner) { f.view.Nodes[2].Status.Certificate = nil },
	"replace-c": func(u *up, _ *planner) { u.Options.Replace = []string{"c"} },
	"overdue":   func(_ *up, f *planner) { f.backups = named("Copy") },
	"joining":   func(_ *up, f *planner) { f.view.Nodes[2].Status.Server.Role = "non-voter" },
	"unlisted": func(_ *up, f *planner) {
		f.view.Nodes[0].Status.Members = &operator.Members{Current: true,
			List: []operator.Member{{NodeID: "a", Voter: true}, {NodeID: "b", Voter: true}, {NodeID: "c"}}}
	},
	"restore": func(_ *up, f *planner) {
		f.restore = named("Restore")
		f.isRestore = true
	},
	"copy": func(_ *up, f *planner) { f.machines.Copy = actions(kindCopy, named("Copy")...) },
	"keys": func(_ *up, f *planner) {
		f.keys = named("Replace")
		f.replacesKeys = true
	},
	"doubt":    func(_ *up, f *planner) { f.due.Doubts = []error{errors.New("permission denied")} },
	"not-kept": func(_ *up, f *planner) { f.notKept = errors.New("no space") },
	"cloud": func(_ *up, f *planner) {
		f.machines.Group = &platform.Group{}
	},
}

func TestPlanChoosesTheStepsAndTheirOrder(t *testing.T) {
	for situation, want := range map[string]string{
		"":                                 "",
		"new image grow":                   "Bake Install Wait Sign Rehearse Wait",
		"config":                           "Reload",
		"config shrink":                    "Take Remove Reload",
		"failing config shrink":            "Reload Wait Take Remove",
		"config grow":                      "Bake Reload Install Wait",
		"image":                            "Bake Take Upgrade",
		"image config shrink":              "Bake Take Remove Upgrade Reload",
		"cloud config":                     "Bake Take Replace",
		"failing":                          "Wait",
		"failing image":                    "Bake Take Upgrade",
		"off image":                        "Switch Wait",
		"off unrecorded":                   "Switch Wait",
		"off blocked":                      "Switch Wait blocked",
		"silent grow":                      "Wait",
		"silent grow restore":              "Bake Install Restore",
		"restore blocked":                  "blocked",
		"new grow blocked":                 "blocked",
		"stale":                            "blocked",
		"stale overdue":                    "Copy blocked",
		"silent restore copy keys":         "Copy",
		"silent restore copy keys blocked": "blocked",
		"doubt":                            "unfinished",
		"not-kept":                         "unfinished",
		"recovered":                        "blocked",
		"stale image":                      "blocked",
		"stale shrink":                     "blocked",
		"sealed stale config":              "Wait blocked",

		"revoked config":          "Keep",
		"revoked replace-b erase": "Keep",
		"revoked silent restore":  "Keep",
		"revoked off":             "Switch Wait",
		"revoked stale config":    "blocked",

		"unlisted":             "Wait",
		"blocked overdue":      "Copy blocked",
		"blocked repair":       "Bake Take Erase Wait blocked",
		"blocked repair stale": "blocked",
		"blocked repair off":   "Switch Wait blocked",
		"joining shrink":       "Wait Take Remove",
		"sealed shrink":        "Wait Take Remove",

		"dead overdue":      "Copy Wait",
		"dead overdue grow": "Bake Install Wait Copy Wait",
		"sealed overdue":    "Wait Copy",

		"stranded":                       "blocked",
		"doomed image":                   "blocked",
		"doomed replace-b repair config": "Bake Take Erase Wait blocked",
		"stranded shrink":                "blocked",
		"stranded repair":                "Bake Take Erase Wait blocked",

		"replace-b erase":                 "Bake Take Erase Wait",
		"replace-b erase cloud":           "Bake Take Erase Wait",
		"replace-b erase sealed":          "Bake Wait Take Erase Wait",
		"replace-b repair sealed blocked": "Bake Wait Take Erase Wait blocked",
		"replace-b repair recovered":      "Bake Take Erase Wait blocked",
		"replace-c erase failing":         "Bake Take Erase Wait",
		"replace-c grow erase":            "Bake Install Wait Take Erase Wait",
		"replace-c grow erase dead":       "Bake Take Erase Install Wait",

		"blocked repair grow":          "Bake Take Erase Wait blocked",
		"blocked repair grow unsigned": "Bake Take Erase Install Wait blocked",

		"locked image":       "blocked",
		"all-locked":         "blocked",
		"all-locked restore": "Restore",

		"held":        "blocked",
		"held image":  "blocked",
		"held config": "blocked",

		"seal config image":   "blocked",
		"seal grow":           "blocked",
		"seal cloud config":   "blocked",
		"seal blocked repair": "blocked",
		"seal off":            "Switch Wait blocked",

		"adopted unrecorded one-sealed grow": "Bake Install Wait Sign",
		"adopted one-sealed grow":            "Wait",
		"adopted old-server":                 "",
		"adopted old-server image":           "Bake Upgrade",
		"adopted image":                      "Bake Take Upgrade",
	} {
		u := newUp(t, "alice")
		f := u.plannerFor(viewOf("active", "standby", "standby"))
		f.image.Steps = named("Bake")
		for event := range strings.FieldsSeq(situation) {
			events[event](u, f)
		}
		u.unsealer.view = f.view
		p := u.plan(f)
		var verbs []string
		for _, title := range p.titles() {
			verbs = append(verbs, strings.Fields(title)[0])
		}
		if p.blocked != nil {
			verbs = append(verbs, "blocked")
		}
		if p.unfinished != nil {
			verbs = append(verbs, "unfinished")
		}
		if got := strings.Join(verbs, " "); got != want {
			t.Errorf("%q: the plan is %q instead of %q", situation, got, want)
		}
	}
}

func TestOnlyAPersonsAnswerMakesARestoreReal(t *testing.T) {
	for answer, want := range map[string]int{"": 0, answerCopy: 0, answerLost: 2} {
		u := newUp(t, "alice")
		u.Choose = func(_ string, answers ...string) (string, error) { return cmp.Or(answer, answers[0]), nil }
		isLost := must.Get(u.askWhetherLost(&plan{original: []string{"a", "b"}}))
		if len(u.Options.Replace) != want || isLost != (want > 0) {
			t.Errorf("after the answer %q, the lost machines are %q", answer, u.Options.Replace)
		}
	}
}

func TestWaitEndsWhenOnlyOtherHoldersAreMissing(t *testing.T) {
	for _, c := range []struct {
		states             string
		shareGiven, isLost bool
		waits              bool
	}{
		{states: "active standby standby"},
		{states: "active standby held"},
		{states: "leaderless locked locked"},
		{states: "active standby removed"},
		{states: "sealed sealed removed", shareGiven: true},
		{states: "active standby", waits: true},
		{states: "active sealed sealed", waits: true},
		{states: "active sealed sealed", shareGiven: true},
		{states: "leaderless sealed sealed", shareGiven: true},
		{states: "active uninitialized sealed", shareGiven: true, waits: true},
		{states: "sealed sealed silent", shareGiven: true, waits: true},
		{states: "sealed sealed silent", shareGiven: true, isLost: true},
		{states: "silent silent silent", isLost: true, waits: true},
	} {
		u := newUp(t, "alice")
		v := viewOf(strings.Fields(c.states)...)
		u.unsealer.view = v
		for _, n := range v.Select(clusterdir.Node.Answers) {
			if c.shareGiven {
				u.unsealer.starts.Record(&holder.Target{Status: *n.Status})
			}
		}
		if reasons := u.unsettled(v, skips{silentNodes: c.isLost}); c.waits != (len(reasons) > 0) {
			t.Errorf("%+v: the reasons to wait are %q", c, reasons)
		}
	}
}

func TestNoMachineIsRemovedWhileItsSuccessorIsSealed(t *testing.T) {
	u := newUp(t, "alice")
	u.Options = clusterdir.Options{Update: true}
	must.NoError(t, u.checkUnsealed(viewOf("active", "standby", "standby")))
	pending, waits := errors.AsType[*clusterdir.Pending](u.checkUnsealed(viewOf("active", "standby", "sealed")))
	if !waits {
		t.Fatal("the run does not wait for the holders")
	}
	if again := pending.Tasks[len(pending.Tasks)-1].Commands[0]; !strings.HasSuffix(again, " --update") {
		t.Errorf("the command to continue is %s", again)
	}
}

func TestAllThatIsMissingIsReportedBeforeTheQuestion(t *testing.T) {
	u := newUp(t, "alice")
	u.Confirm = func(commandline.Plan) error { return errors.New("asked") }
	u.triedStores = true // This provider has no node.hcl.
	var p plan
	for _, missing := range []string{"no packer", "no permission"} {
		step := clusterdir.Step{Check: func(context.Context) error { return errors.New(missing) }}
		p.actions = append(p.actions, Action{Step: step, Kind: kindCreate})
	}
	requireError(t, u.approve(t.Context(), &p), "no packer\nno permission")

	u.Access = person{name: "ci", role: operator.Reader}
	requireError(t, u.approve(t.Context(), &p), "needs an admin")
}

func TestDirectoryThatIsEditedDuringTheQuestionIsNotApplied(t *testing.T) {
	u := newUp(t, "alice")
	p := &plan{observation: observation{version: must.Get(u.readVersion())}}
	u.write(t, "rack.hcl", "second")
	requireError(t, u.carryOut(t.Context(), p), "has changed since the plan")
}

func requireError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(hints.Render(err), text) {
		t.Fatalf("the error is %v, and should contain %q", err, text)
	}
}

func TestNoNodeCountsAsAVoterWhileNobodyHasTheListOfMembers(t *testing.T) {
	v := viewOf("active", "standby", "standby")
	for _, n := range v.Nodes {
		n.Status.Members = nil
	}
	if reasons := newUp(t, "alice").unsettled(v, skips{}); len(reasons) != len(v.Nodes) {
		t.Errorf("the reasons to wait are %q", reasons)
	}
}

func TestPlanSaysWhyItWaitsForAClusterThatServes(t *testing.T) {
	u := newUp(t, "alice")
	f := u.plannerFor(viewOf("active", "standby", "standby"))
	events["joining"](u, f)
	const want = "c: the node has joined, and has no vote yet"
	if got := strings.Join(u.plan(f).shown().Warnings, "\n"); got != want {
		t.Errorf("got the warnings %q, want %q", got, want)
	}
}

func TestUpgradeIsRetriedOnlyWhenTheBusyNodeIsBack(t *testing.T) {
	earlier := viewOf("active", "standby").Nodes
	earlier[1].Status.Image.RootHash = "old"
	for state, waits := range map[string]bool{silent: true, operator.ServerDown: true, operator.ServerSealed: false} {
		if reasons := notBackYet(viewOf("leaderless", state), earlier); waits != (len(reasons) > 0) {
			t.Errorf("%s: the reasons to wait are %q", state, reasons)
		}
	}
}

func TestPlanNamesTheUnreachableMemberThatHoldsUpAReplacement(t *testing.T) {
	u := newUp(t, "alice")
	f := u.plannerFor(viewOf("active", "standby", silent))
	f.machines.Replace = []Action{{Kind: kindDestroy, Destroys: &platform.Destruction{Machine: platform.Machine{Name: "b", Address: "b"}}}}
	if got := strings.Join(u.plan(f).warnings, "\n"); !strings.Contains(got, "removal of b is refused if the cluster cannot reach c") {
		t.Errorf("the warnings are %q", got)
	}
}

func TestDryRunDoesNotCountCopiesForThisComputer(t *testing.T) {
	copyHere := clusterdir.Step{Title: "Copy.", OnlyCopiesHere: true}
	for name, test := range map[string]struct {
		dryRun  bool
		backups []clusterdir.Step
		want    int
	}{
		"dry run":    {true, []clusterdir.Step{copyHere}, 0},
		"real run":   {false, []clusterdir.Step{copyHere}, 2},
		"other work": {true, named("Take a backup."), 2},
	} {
		u := newUp(t, "alice")
		u.DryRun = test.dryRun
		f := u.plannerFor(viewOf("active", "standby", "standby"))
		f.backups = test.backups
		f.keeping = []clusterdir.Step{copyHere}
		p := u.plan(f)
		u.excuseMissingCopies(p)
		if len(p.actions) != test.want {
			t.Errorf("%s: the steps are %q", name, p.titles())
		}
	}
}

func TestFirstWaitSkipsOnlyTheVotesOfVerifiedStandbys(t *testing.T) {
	v := viewOf("active", "standby", "standby")
	for i, state := range map[int]cluster.State{1: cluster.Listed, 2: cluster.Judge} {
		v.Nodes[i].Status.Join = &operator.JoinStatus{State: string(state)}
		v.Nodes[0].Status.Members.List[i].Voter = false
	}
	u := newUp(t, "alice")
	if reasons := u.unsettled(v, skips{}); len(reasons) != 2 {
		t.Errorf("the last wait has the reasons %q", reasons)
	}
	if reasons := u.unsettled(v, skips{votes: true}); len(reasons) != 1 || !strings.HasPrefix(reasons[0], "c: ") {
		t.Errorf("the first wait has the reasons %q", reasons)
	}
}
