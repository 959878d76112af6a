package change

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/base/filelock"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/slot"
	"github.com/strongroom/strongroom/internal/node/slotwriter"
	"github.com/strongroom/strongroom/internal/node/slotwriter/slotwritertest"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/operate/nodeops"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/operatortest"
)

// slotted is a node with two slots behind the real API. It plays systemd and has no server. The tests in
// internal/e2e/operations use the real ones.
type slotted struct {
	Units
	*slotwritertest.Machine
	site *slottedSite
	api  *operatortest.Node
	node *Node

	down      sync.Mutex // while it reboots
	badGate   bool       // a trial fails
	unreached bool       // a trial passes its gate, and gets no request
	noReboot  error
	running   bool // its server runs, which then cannot be spared
	restarted bool
}

type slottedSite struct {
	*operatortest.Site
	t        *testing.T
	old, new *slotwritertest.Image
	machines []*slotted
	reboots  []string
}

func newSlottedSite(t *testing.T, size int) *slottedSite {
	s := &slottedSite{Site: operatortest.NewSite(t), t: t,
		old: slotwritertest.NewImage(t, "1.0", 64<<10), new: slotwritertest.NewImage(t, "2.0", 3<<20)}
	for i := range size {
		m := &slotted{Machine: slotwritertest.NewMachine(t, s.old, 512, 4), site: s}
		m.node = &Node{Root: m.Node.Root, Server: server.Products[0], Units: m, Limits: DefaultLimits,
			Joiner: func() (*cluster.Joiner, error) { return nil, errors.New("the cluster cannot lose it") }}
		handlers := m.node.Handlers()
		handlers[operator.Stage] = Stage(m.Writer)
		handlers[operator.Survey] = worker.Handle(func(ctx context.Context, c *worker.Call, p messages.SurveyParameters) (any, error) {
			m.down.Lock()
			defer m.down.Unlock()
			survey, err := m.node.survey(ctx, c, p)
			survey.Condition = map[bool]cluster.Condition{true: cluster.Active, false: cluster.Standby}[i == 0]
			return survey, err
		})
		m.api = s.Start(fmt.Sprint("node-", i+1), handlers)
		s.machines = append(s.machines, m)
	}
	return s
}

func (m *slotted) Running(context.Context, string) (bool, error) { return m.running, nil }
func (m *slotted) Stop(context.Context, string) error            { return nil }
func (m *slotted) Run(context.Context, string) error             { m.restarted = true; return nil }

func (m *slotted) Reboot(context.Context) error {
	m.down.Lock()
	defer m.down.Unlock()
	if m.noReboot != nil {
		return m.noReboot
	}
	id := m.api.Identity.Load().NodeID
	m.site.reboots = append(m.site.reboots, id)
	fallsBack := m.badGate || m.unreached
	m.Boot(!fallsBack, m.site.old, m.site.new)
	if m.unreached {
		deadline, cancel := context.WithCancel(context.Background())
		cancel()
		_ = m.Node.AwaitOperator(deadline, slog.New(slog.DiscardHandler), func() uint64 { return 0 })
	}
	if fallsBack {
		m.Boot(true, m.site.old)
	}
	m.api.Identity.Store(&operator.Node{NodeID: id, BootID: strings.ToLower(rand.Text())})
	return nil
}

func (m *slotted) state() slotstate.State {
	state, err := m.Node.State()
	if err != nil {
		m.site.t.Fatal(err)
	}
	return state
}

// expect upgrades all nodes, and compares a part of the results and errors, and the reboots.
func (s *slottedSite) expect(role operator.Role, u nodeops.Upgrade, want, reboots string) {
	s.t.Helper()
	var nodes []*nodeclient.Node
	for _, m := range s.machines {
		nodes = append(nodes, s.Client(m.api, role))
	}
	if s.reboots = nil; u.Image.Root == nil {
		u.Image = s.new.Parts()
	}
	r := nodeops.Runner{Progress: func(*nodeclient.Node, string) {}, Wait: time.Minute, Pace: 10 * time.Millisecond}
	changes, err := r.Upgrade(s.t.Context(), nodes, u)
	got := fmt.Sprintln(err, hints.Of(err))
	for _, c := range changes {
		if c.Err != nil {
			c.Result.Summary = string(operator.ErrorOf(c.Err).Code) + ": " + operator.ErrorOf(c.Err).Message
		}
		got += c.Result.Summary + "\n"
	}
	if !strings.Contains(got, want) || strings.Join(s.reboots, " ") != reboots {
		s.t.Fatalf("got the reboots %q and:\n%swant %q and %q", s.reboots, got, reboots, want)
	}
	s.awaitIdle()
}

// awaitIdle is needed because an operation ends after it has answered.
func (s *slottedSite) awaitIdle() {
	for _, m := range s.machines {
		eventually.Succeeds(s.t, "the operation has ended", time.Minute, func() error {
			lock, err := m.node.lock()
			if err == nil {
				filelock.Release(lock)
			}
			return err
		})
	}
}

func TestUpgradeStagesFirstAndCanRunTwice(t *testing.T) {
	s := newSlottedSite(t, 3)
	s.expect(operator.Operator, nodeops.Upgrade{DryRun: true}, strings.Repeat("accepts 2.0\n", 3), "")
	s.expect(operator.Operator, nodeops.Upgrade{StageOnly: true}, strings.Repeat("has staged 2.0\n", 3), "")
	s.expect(operator.Operator, nodeops.Upgrade{}, strings.Repeat("upgraded, and permanent\n", 3), "node-2 node-3 node-1")
	s.expect(operator.Operator, nodeops.Upgrade{}, strings.Repeat("already runs the image\n", 3), "")
	log := s.Nodes[0].Log()
	if strings.Count(log, "to the idle slot") != 1 || !strings.Contains(log, "client=test-operator") ||
		!strings.Contains(log, "root_hash="+s.new.RootHash) {
		t.Errorf("the journal should name the client and the image, which is written once:\n%s", log)
	}

	back := nodeops.Upgrade{Image: s.old.Parts()}
	s.expect(operator.Admin, back, "refused: the image's version 1.0 is older", "")
	back.Older = true
	s.expect(operator.Operator, back, "forbidden: only an admin", "")
	s.expect(operator.Admin, back, "upgraded, and permanent", "node-2 node-3 node-1")
}

func TestUpgradeStopsAtAFallbackUntilTheOperatorInsists(t *testing.T) {
	s := newSlottedSite(t, 3)
	s.machines[2].badGate = true
	s.expect(operator.Operator, nodeops.Upgrade{}, "): the gate is closed by swap-off\nfailed: skipped", "node-2 node-3")
	status := operator.NodeStatus{Slots: &operator.Slots{State: s.machines[2].state()}}
	if got := status.Findings(time.Time{}); len(got) != 1 || !strings.Contains(got[0], "fell back from node 2.0") {
		t.Errorf("got the findings %q", got)
	}
	s.expect(operator.Operator, nodeops.Upgrade{}, "has failed on this node before", "")
	s.expect(operator.Operator, nodeops.Upgrade{Insist: slotwriter.Insist{Retry: true}}, "has fallen back", "node-3")
	s.machines[2].badGate = false
	r := nodeops.Runner{Progress: func(*nodeclient.Node, string) {}}
	if c := r.Forget(t.Context(), []*nodeclient.Node{s.Client(s.Nodes[2], operator.Operator)})[0]; c.Err != nil {
		t.Fatal(c.Err)
	}
	s.expect(operator.Operator, nodeops.Upgrade{}, "upgraded, and permanent", "node-3 node-1")
}

func TestUpgradeIsFinishedAfterATrialForWhichNobodyWaited(t *testing.T) {
	for size, reboots := range map[int]string{1: "node-1", 3: "node-2 node-3 node-1"} {
		s := newSlottedSite(t, size)
		m := s.machines[size-1]
		m.unreached = true
		for range 2 { // Each of these clients is interrupted when it has requested the reboot.
			s.expect(operator.Operator, nodeops.Upgrade{StageOnly: true}, "has staged 2.0", "")
			must.Get(nodeclient.Call[messages.Outcome](t.Context(), s.Client(m.api, operator.Operator), operator.Upgrade,
				messages.UpgradeParameters{RootHash: s.new.RootHash}, nodeclient.Options{}))
			s.awaitIdle()
		}
		m.unreached = false
		s.expect(operator.Operator, nodeops.Upgrade{}, strings.Repeat("upgraded, and permanent\n", size), reboots)
	}
}

func TestImageThatAWaitingClientCouldNotReachIsNotTriedAgain(t *testing.T) {
	s := newSlottedSite(t, 1)
	s.machines[0].unreached = true
	s.expect(operator.Operator, nodeops.Upgrade{}, "no operator reached the node", "node-1")
	s.expect(operator.Operator, nodeops.Upgrade{}, "has failed on this node before", "")
}

func TestNoNodeIsWrittenIfOneRefusesTheImage(t *testing.T) {
	s := newSlottedSite(t, 2)
	if err := s.machines[1].node.remove(slotstate.ServerPath); err != nil {
		t.Fatal(err)
	}
	s.expect(operator.Operator, nodeops.Upgrade{}, "accepts 2.0\nrefused: this node has one slot", "")
	if staged := s.machines[0].state().Staged; staged != nil {
		t.Errorf("%s is staged", staged)
	}
}

func TestTrialIsNotArmedUnlessTheNodeReboots(t *testing.T) {
	s := newSlottedSite(t, 1)
	m := s.machines[0]
	m.running = true
	s.expect(operator.Operator, nodeops.Upgrade{}, "refused: the cluster cannot lose it", "")
	s.expect(operator.Operator, nodeops.Upgrade{RiskQuorum: true}, "forbidden", "")
	m.running = false
	m.Put(node.HeldPath, "")
	s.expect(operator.Operator, nodeops.Upgrade{}, "refused: a recovery keeps", "")
	if err := m.node.remove(node.HeldPath); err != nil {
		t.Fatal(err)
	}
	m.noReboot = errors.New("systemd does not answer")
	_, err := nodeclient.Call[messages.Outcome](t.Context(), s.Client(m.api, operator.Operator), operator.Upgrade,
		messages.UpgradeParameters{RootHash: s.new.RootHash}, nodeclient.Options{})
	eventually.Succeeds(t, "the node has given up", time.Minute, func() error {
		return map[bool]error{false: fmt.Errorf("not yet: %v", err)}[strings.Contains(m.api.Log(), "systemd does not answer")]
	})
	if m.Boot(true, s.old); !m.restarted || m.state().Staged == nil {
		t.Errorf("the server was started again: %t; the state is %+v", m.restarted, m.state())
	}
}

func TestUploadThatEndsEarlyStagesNothing(t *testing.T) {
	s := newSlottedSite(t, 1)
	m, c := s.machines[0], s.Client(s.Nodes[0], operator.Operator)
	upload := func(image *slotwritertest.Image, change func(io.Reader) io.Reader) error {
		sizes, stream := image.Parts().Stream()
		_, err := nodeclient.Call[messages.Staging](t.Context(), c, operator.Stage, messages.StageParameters{Sizes: sizes},
			nodeclient.Options{Upload: change(stream), UploadSize: sizes.Statement + sizes.Manifest + sizes.Kernel + sizes.Tree + sizes.Root})
		return err
	}
	err := upload(s.new, func(r io.Reader) io.Reader {
		return io.MultiReader(io.LimitReader(r, 2<<20), iotest.ErrReader(errors.New("the client is interrupted")))
	})
	eventually.Succeeds(t, "the node has noticed", time.Minute, func() error {
		return map[bool]error{false: errors.New(m.api.Log())}[strings.Contains(m.api.Log(), "result=failed took=")]
	})
	if m.Boot(true, s.old); err == nil || m.state().Staged != nil {
		t.Fatalf("got %v and the state %+v", err, m.state())
	}

	// The refusal reaches a client that is still sending.
	large := *s.new
	large.Root = make([]byte, 64<<20)
	if err := upload(&large, func(r io.Reader) io.Reader { return r }); err == nil || operator.ErrorOf(err).Code != operator.Refused {
		t.Errorf("got %v, want a refusal", err)
	}
	s.expect(operator.Operator, nodeops.Upgrade{}, "upgraded, and permanent", "node-1")
}

func TestAdminCancelsAStagingThatBlocksTheOtherOperations(t *testing.T) {
	s := newSlottedSite(t, 1)
	m, admin := s.machines[0], s.Client(s.Nodes[0], operator.Admin)
	r := nodeops.Runner{Progress: func(*nodeclient.Node, string) {}}
	cancel := func(by *nodeclient.Node) nodeops.Change { return r.Cancel(t.Context(), []*nodeclient.Node{by})[0] }
	forget := func() error { return r.Forget(t.Context(), []*nodeclient.Node{admin})[0].Err }

	// The client sends a part of the image, and then stays connected without sending more.
	sizes, stream := s.new.Parts().Stream()
	stalled, release := io.Pipe()
	defer release.Close()
	uploader, writing, ended := s.Client(m.api, operator.Operator), make(chan struct{}), make(chan error, 1)
	go func() {
		_, err := nodeclient.Call[messages.Staging](t.Context(), uploader, operator.Stage, messages.StageParameters{Sizes: sizes},
			nodeclient.Options{
				Upload:     io.MultiReader(io.LimitReader(stream, 2<<20), stalled),
				UploadSize: sizes.Statement + sizes.Manifest + sizes.Kernel + sizes.Tree + sizes.Root,
				Progress:   func(string) { close(writing) },
			})
		ended <- err
	}()
	<-writing
	if err := forget(); err == nil || !strings.Contains(hints.Render(err), `"test-operator" is staging`) ||
		!strings.Contains(hints.Render(err), "node cancel-upgrade") {
		t.Errorf("the refusal is %v", err)
	}
	if c := cancel(uploader); c.Err == nil || operator.ErrorOf(c.Err).Code != operator.Forbidden {
		t.Errorf("an operator cancels with %v", c.Err)
	}
	if c := cancel(admin); c.Err != nil || c.Result.Summary != "the staging has ended" {
		t.Fatalf("got %+v", c)
	}
	if err := forget(); err != nil {
		t.Errorf("the node is still busy: %v", err)
	}
	if err := <-ended; err == nil || !strings.Contains(hints.Render(err), `cancelled by "test-admin"`) {
		t.Errorf("the staging has ended with %v", err)
	}
	if m.Boot(true, s.old); m.state().Staged != nil || m.node.has(slot.StagedPath) {
		t.Errorf("a part of the image is left; the state is %+v", m.state())
	}

	// The next staging is not cancelled, and a further cancellation leaves a complete image alone.
	s.expect(operator.Operator, nodeops.Upgrade{StageOnly: true}, "has staged 2.0", "")
	if c := cancel(admin); c.Err != nil || !strings.HasPrefix(c.Result.Summary, "no staging is running") || m.state().Staged == nil {
		t.Errorf("got %+v and the state %+v", c, m.state())
	}
}

func TestCancelEndsNoOtherOperation(t *testing.T) {
	s := newSlottedSite(t, 1)
	s.expect(operator.Operator, nodeops.Upgrade{StageOnly: true}, "has staged 2.0", "")
	lock, err := s.machines[0].node.lock()
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	r, admin := nodeops.Runner{Progress: func(*nodeclient.Node, string) {}}, []*nodeclient.Node{s.Client(s.Nodes[0], operator.Admin)}
	if c := r.Cancel(t.Context(), admin)[0]; c.Err != nil || !strings.HasPrefix(c.Result.Summary, "no staging is running") {
		t.Errorf("got %+v", c)
	}
	if err := r.Forget(t.Context(), admin)[0].Err; err == nil || !strings.Contains(hints.Render(err), "another operation is changing") {
		t.Errorf("the refusal is %v", err)
	}
}
