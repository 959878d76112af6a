package nodestatus

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/backupapi"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/stored"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/node/timekeeper"
	"github.com/strongroom/strongroom/internal/vault"
	"github.com/strongroom/strongroom/internal/vault/leases"
	"github.com/strongroom/strongroom/internal/vault/sealhealth"
)

const (
	// agentSocket is where the agent tells the status what only it knows. The worker therefore needs no token.
	agentSocket = "/run/hostcheck/agent"
	// membersPath keeps the last list of the members, for a cluster that has lost its leader.
	membersPath = "/var/lib/hostcheck/members.json"
	maxAnswer   = 768 << 10

	// Each request for the members is in the audit log, so the agent repeats it rarely unless a client asks.
	membersInterval = 30 * time.Minute
	membersFreshFor = 2 * time.Second
	membersTimeout  = 3 * time.Second
	lookInterval    = time.Minute
	blockedTimeout  = 2 * time.Second
)

// answer is what the agent writes to each connection.
type answer struct {
	Verdict  *operator.Verification   `json:"verdict"`
	Join     *operator.JoinStatus     `json:"join"`
	Members  *operator.Members        `json:"members"` // nil unless they are current
	Expiry   []expiry.Entry           `json:"expiry"`
	Shares   operator.SharesStatus    `json:"shares"`
	Backups  *operator.BackupStatus   `json:"backups"`
	Clock    *timekeeper.State        `json:"clock"`
	Blocked  []node.BlockedConnection `json:"blocked"`
	Leases   *leases.Status           `json:"leases"`
	Roots    []string                 `json:"root_tokens"`
	Seal     *sealhealth.State        `json:"seal"`
	Warnings []operator.Warning       `json:"warnings"`
	Problem  string                   `json:"problem"` // why a part is missing
}

// Collector is the agent's part of the status.
type Collector struct {
	Root       string // "/" on a node
	ServerAddr string
	Exporter   *telemetry.Exporter
	Token      func() []byte // empty while the agent has none
	Refused    func()        // is called when the server has refused the token; may be nil
	Keys       *KeyWatch
	Seal       *SealChecker                   // nil: the seal is not checked
	Hold       *SealWatch                     // may be nil
	RootTokens func(context.Context) []string // may be nil
	Unchanged  func(asked time.Time) bool     // whether the server's answer of then holds; may be nil
	Clock      timekeeper.Clock
	Blocked    func(context.Context) ([]node.BlockedConnection, error)
	Log        *slog.Logger

	members []operator.Member
	readAt  time.Time // of members
}

// Run serves the socket until the context ends. While the operator's API is on, it also keeps the list of members.
func (in *Collector) Run(ctx context.Context) {
	path := filepath.Join(in.Root, agentSocket)
	_ = os.Remove(path) // left by an agent that was killed
	socket, err := net.ListenUnix("unix", &net.UnixAddr{Net: "unix", Name: path})
	if err == nil {
		defer socket.Close()
		defer context.AfterFunc(ctx, func() { socket.Close() })()
		err = os.Chmod(path, 0o600)
	}
	for err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		_ = socket.SetDeadline(time.Now().Add(lookInterval))
		var conn net.Conn
		if conn, err = socket.Accept(); err == nil {
			in.answer(ctx, conn)
		} else if _, off := os.Stat(filepath.Join(in.Root, node.OperatorDirectory, node.OperatorSettingsFile)); off == nil && !in.knowsMembers() {
			in.readMembers(ctx, membersInterval)
		}
	}
	if ctx.Err() == nil {
		in.Log.Warn("cannot serve the agent's status to the operator's API", "error", err)
	}
}

func (in *Collector) answer(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	awaitSeal := func() {}
	if in.Seal != nil {
		awaitSeal = in.Seal.refresh(ctx)
	}
	shares, err := ReadShares(in.Root)
	tear, unknown := in.Keys.current(ctx)
	shares.Tear = tear
	shares.Required = in.Keys.Required()
	a := answer{Expiry: in.Exporter.Expiring(), Shares: shares}
	if err := errors.Join(err, unknown); err != nil {
		a.Problem = fmt.Sprintf("%.1000s", hints.Render(err))
	}
	id, _ := agent.ReadIdentity(filepath.Join(in.Root, node.IdentityPath)) // The worker reports the error.
	a.Backups = backupapi.Memory{Root: in.Root}.Status(id.Snapshot)
	if reading, err := in.Clock.Read(); err == nil {
		a.Clock = &reading.State
	}
	a.Blocked = in.readBlocked(ctx)
	a.Leases = in.Exporter.Leases()
	a.Warnings = in.Exporter.Warnings(time.Now())
	if in.Hold != nil {
		in.Hold.Look(ctx)
	}
	a.Roots = in.readRootTokens(ctx)
	if d := in.Exporter.Report(); d != nil {
		a.Verdict = summarize(d, d.Verdict, d.Blocking())
	}
	if j := in.Exporter.Join(); j != nil {
		a.Join = &operator.JoinStatus{State: j.State, Reason: j.Reason, Hint: j.Hint}
		for _, o := range j.Obstacles {
			a.Join.Obstacles = append(a.Join.Obstacles, o.Reason)
		}
	}
	if in.readMembers(ctx, membersFreshFor); in.members != nil {
		a.Members = &operator.Members{Current: true, List: in.members}
	}
	awaitSeal()
	a.Seal = sealhealth.Last(in.Root)
	_ = conn.SetDeadline(time.Now().Add(time.Second))
	_ = json.NewEncoder(conn).Encode(a) // the worker reports a failure
}

func (in *Collector) readRootTokens(ctx context.Context) []string {
	if in.RootTokens == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	return in.RootTokens(ctx)
}

// readBlocked only logs an error, because nothing is wrong with a node that lacks this list.
func (in *Collector) readBlocked(ctx context.Context) []node.BlockedConnection {
	ctx, cancel := context.WithTimeout(ctx, blockedTimeout)
	defer cancel()
	blocked, err := in.Blocked(ctx)
	if err != nil {
		in.Log.WarnContext(ctx, "cannot describe all blocked connections", "error", err)
	}
	return blocked
}

func (in *Collector) knowsMembers() bool {
	return in.members != nil && in.Unchanged != nil && in.Unchanged(in.readAt)
}

// readMembers asks the server unless it was asked within the given time. It leaves nil if there is no answer.
func (in *Collector) readMembers(ctx context.Context, within time.Duration) {
	token := in.Token()
	if time.Since(in.readAt) < within {
		return
	}
	in.members = nil
	client, err := LocalServer(in.Root, in.ServerAddr)
	if err != nil || len(token) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, membersTimeout)
	defer cancel()
	servers, err := client.RaftConfiguration(ctx, token)
	in.readAt = time.Now()
	if vault.StatusCode(err) == http.StatusForbidden && in.Refused != nil {
		in.Refused()
	}
	if err != nil {
		return
	}
	for _, s := range servers {
		host, _, _ := net.SplitHostPort(s.Address)
		in.members = append(in.members, operator.Member{NodeID: s.ID, Host: host, Voter: s.Voter})
	}
	if !slices.Equal(in.members, lastMembers(in.Root)) {
		if err := membersFormat.WriteFile(filepath.Join(in.Root, membersPath), in.members, 0o644); err != nil {
			in.Log.Warn("cannot keep the list of members", "error", err)
		}
	}
}

// MemberHosts returns the hosts of the members that the agent has last seen.
func MemberHosts(root string) (hosts []string) {
	for _, m := range lastMembers(root) {
		hosts = append(hosts, m.Host)
	}
	return hosts
}

var membersFormat = stored.Format[[]operator.Member]{Schema: "strongroom.members/v1", Identity: []string{"node_id"}, Implicit: true}

// lastMembers returns nil if the list cannot be read.
func lastMembers(root string) []operator.Member {
	content, _ := text.ReadFileUpTo(filepath.Join(root, membersPath), maxAnswer)
	members, _ := membersFormat.Decode(content)
	return members
}

func (r Reader) agent(ctx context.Context, s *operator.NodeStatus) error {
	conn, err := new(net.Dialer).DialContext(ctx, "unix", r.path(agentSocket))
	if err != nil {
		return errors.New("it is not running")
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	var a answer
	if err := json.NewDecoder(io.LimitReader(conn, maxAnswer)).Decode(&a); err != nil {
		return fmt.Errorf("it does not answer: %w", err)
	}
	s.Verdict, s.Join, s.Members = a.Verdict, a.Join, a.Members
	s.Expiry = a.Expiry
	s.Shares = a.Shares
	s.Backups = a.Backups
	s.Clock = a.Clock
	s.Blocked = a.Blocked
	s.Leases = a.Leases
	s.Seal = a.Seal
	s.RootTokens = a.Roots
	s.Warnings = a.Warnings
	if a.Problem != "" {
		return errors.New(a.Problem)
	}
	return nil
}

// completeMembers falls back to the last list if it is from this node's life, and else to the members that node.hcl
// and the server name.
func (r Reader) completeMembers(s *operator.NodeStatus) {
	isSelf := func(m operator.Member) bool { return m.NodeID == s.NodeID }
	if last := lastMembers(r.Root); s.Members == nil && slices.ContainsFunc(last, isSelf) {
		s.Members = &operator.Members{List: last}
	}
	if s.Members != nil {
		if i := slices.IndexFunc(s.Members.List, isSelf); i >= 0 && !s.Members.List[i].Voter && s.Server.Role != "" {
			s.Server.Role = "non-voter"
		}
		return
	}
	id, _ := agent.ReadIdentity(r.path(node.IdentityPath)) // the configuration's part reports the error
	addresses := []string{s.Server.Leader}
	for _, l := range id.Join.Leaders {
		addresses = append(addresses, l.Address)
	}
	var list []operator.Member
	for _, address := range addresses {
		if m := (operator.Member{Host: node.Host(address)}); address != "" && address != s.APIAddr && !slices.Contains(list, m) {
			list = append(list, m)
		}
	}
	if list != nil {
		s.Members = &operator.Members{List: list}
	}
}
