package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

const (
	// auditMark records when this node last stepped down for an audit device.
	auditMark = "audit-step-down"
	// auditPause is far longer than the leadership takes to pass through all members.
	auditPause = time.Hour
)

// auditRepair is the state of [Joiner.repairAudit] during one term as the active node.
type auditRepair struct {
	activeTime  string
	began, next time.Time
	cleanAt     time.Time // when it has last found all devices in use
	departure   *quorum.Removal
}

// repairAudit makes the active node step down if its server has not opened an audit device. A server opens them only
// when it becomes active. The other remedy, to disable the device and enable it again, is not allowed to the agent.
func (j *Joiner) repairAudit(ctx context.Context, own serverState) {
	r := &j.auditRepair
	if !own.active || !j.Session.Possible() {
		*r = auditRepair{}
		return
	}
	if r.departure == nil || r.activeTime != own.activeTime {
		*r = auditRepair{activeTime: own.activeTime, began: time.Now(), departure: j.auditDeparture(own)}
	}
	if time.Now().Before(r.next) || j.Session.Unchanged(r.cleanAt) {
		return
	}
	r.next = time.Now().Add(patience(time.Since(r.began), retryInterval, obstacleInterval))
	asked := time.Now()
	r.cleanAt = time.Time{}
	unused, err := j.unusedAuditDevices(ctx)
	if err != nil {
		j.Log.WarnContext(ctx, "cannot tell whether the server uses all audit devices", "error", err)
		return
	}
	if len(unused) == 0 {
		r.next = time.Now().Add(assessInterval) // A restore opens the devices again within a term.
		r.cleanAt = asked
		return
	}
	j.Log.ErrorContext(ctx, "the server runs without an audit device", "devices", unused, "active_since", own.activeTime)
	if err := j.handOverForAudit(ctx, own, r.departure); err != nil {
		j.Log.WarnContext(ctx, "cannot hand over to a node that opens the audit devices", "reason", err)
	}
}

func (j *Joiner) unusedAuditDevices(ctx context.Context) ([]string, error) {
	listed, err := j.StoredAuditDevices(ctx)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	return auditdevice.Unused(ctx, j.server, j.Session.Reveal(), listed)
}

// handOverForAudit uses the rule and the lock of a retirement, although the server goes on voting.
func (j *Joiner) handOverForAudit(ctx context.Context, own serverState, d *quorum.Removal) error {
	if err := j.mayStepDownForAudit(ctx, own); err != nil {
		return err
	}
	return j.depart(ctx, d, func(ctx context.Context) error {
		d.Release(ctx)
		return nil
	})
}

func (j *Joiner) auditDeparture(own serverState) *quorum.Removal {
	d := j.departure(func(did string) { j.Log.Info("handed over because of an audit device", "result", did) })
	d.Does = "stepping down"
	d.KeepsServing = true
	d.Require = requireOneVersion
	stepDown := d.StepDown
	d.StepDown = func(ctx context.Context) error {
		if err := j.mayStepDownForAudit(ctx, own); err != nil { // The wait for the other voters has taken seconds.
			return err
		}
		if err := j.marks.write(auditMark, mark{NodeID: j.Identity.NodeID, At: time.Now().UTC()}); err != nil {
			return fmt.Errorf("record the step-down: %w", err)
		}
		return stepDown(ctx)
	}
	return d
}

// requireOneVersion keeps an older server from taking over data that a newer one has written.
func requireOneVersion(s quorum.State) error {
	versions := map[string]bool{}
	for _, m := range s.Members {
		if m.Voter && m.Version != "" {
			versions[m.Version] = true
		}
	}
	if len(versions) > 1 {
		return errors.New("the voters run different versions of the server")
	}
	return nil
}

func (j *Joiner) mayStepDownForAudit(ctx context.Context, found serverState) error {
	own, err := readState(ctx, j.server)
	if err != nil {
		return err
	}
	if !own.active || own.activeTime != found.activeTime {
		return errors.New("there has been an election in the meantime")
	}
	if own.migration {
		return errors.New("the seal is being changed")
	}
	activeSince, err := time.Parse(time.RFC3339, own.activeTime)
	if err != nil {
		return fmt.Errorf("the server does not say since when it is active: %w", err)
	}
	last, err := j.marks.read(auditMark)
	if err != nil {
		return err
	}
	if last != nil && wouldLoop(last.At, activeSince, time.Now()) {
		return fmt.Errorf("this node has already stepped down at %s, which has not helped", stamp(last.At))
	}
	if err := requireNoCeremony("/", activeSince); err != nil {
		return err
	}
	if j.CheckKeys != nil {
		if err := j.CheckKeys(ctx); err != nil {
			return err
		}
	}
	return j.requireNoRekey(ctx, j.server)
}

// wouldLoop ends the elections if no member can open a device: a node to which the leadership returns keeps it.
func wouldLoop(steppedDown, activeSince, now time.Time) bool {
	pauseEnds := steppedDown.Add(auditPause)
	hasReturned := activeSince.After(steppedDown) && activeSince.Before(pauseEnds)
	return hasReturned || now.Before(pauseEnds)
}

// requireNoCeremony protects the work of the key holders, which a step-down would cancel or cut short.
func requireNoCeremony(root string, activeSince time.Time) error {
	for _, purpose := range keyshares.Purposes() {
		c, err := keyshares.ReadCeremony(root, purpose)
		if err != nil {
			return err
		}
		isRunning := c != nil && c.Stage != keyshares.Finished && !c.Started.Before(activeSince.Truncate(time.Second))
		if isRunning {
			return fmt.Errorf("a %s is running", purpose.Noun())
		}
	}
	return nil
}
