package rollout

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
)

// In [Target.Tolerate], these allow the destruction of a machine that keeps the only copy of key shares, or of backups
// and audit entries.
const (
	LostShares  = "shares"
	LostBackups = "backups"
)

// AuditSaver saves the audit log of the member with an id. Package removal has the rule.
type AuditSaver interface {
	// Save precedes the removal of the member.
	Save(ctx context.Context, id, host string) error
	// Close follows it, and stops the server.
	Close(ctx context.Context, id, host string) error
}

// saveAudit is a step, because the download may take longer than a wait.
func (r *run) saveAudit(old Member) step {
	return func(ctx context.Context) error {
		if err := r.Audit.Save(ctx, old.ID, old.Host); err != nil {
			return fmt.Errorf("%s: %w", old.ID, err)
		}
		r.savedAudit = old.ID
		return nil
	}
}

func (r *run) closeAudit(ctx context.Context, gone removed) error {
	if r.Audit == nil || gone.Foreign {
		return nil
	}
	if err := r.Audit.Close(ctx, gone.ID, gone.Host); err != nil {
		return fmt.Errorf("%s was removed from the cluster, but its machine is kept, because %w", gone.ID, err)
	}
	return nil
}

// maxMetrics is far more than the size of an agent's metrics.
const maxMetrics = 4 << 20

// shareReader is an [API] that can ask an agent whose key shares wait on its node.
type shareReader interface {
	shareOwners(ctx context.Context, host string) ([]string, error)
}

// sparesHoldings returns an error if a machine that is to be replaced may keep the only copy of a key share or a backup. A
// member whose agent is silent cannot be asked, and must remain replaceable.
func (t Target) sparesHoldings(ctx context.Context, api API, c Cluster) error {
	order := c.Order(t)
	if len(order) > 0 && !order[0].serves() { // What other machines keep is no reason to keep a dead member.
		order = order[:1]
	}
	for _, m := range order {
		holdings, err := t.holdings(ctx, api, m)
		if err != nil {
			return err
		}
		if err := holdings.Check(); err != nil {
			return fmt.Errorf("%s: %w", m.ID, err)
		}
	}
	return nil
}

// holdings returns what would be lost with a member's disk, unless that loss is tolerated.
func (t Target) holdings(ctx context.Context, api API, m Member) (quorum.Holdings, error) {
	owners, err := t.shareOwners(ctx, api, m)
	h := quorum.Holdings{ShareOwners: owners}
	if t.UnfetchedBackup != nil && !t.tolerates(LostBackups) {
		h.Backup = t.UnfetchedBackup(ctx, m.ID)
	}
	return h, err
}

// shareOwners reads the agent's metrics, because shares also wait on nodes without the operator's API.
func (t Target) shareOwners(ctx context.Context, api API, m Member) ([]string, error) {
	agents, canAsk := api.(shareReader)
	if !canAsk || t.tolerates(LostShares) || m.NodeID == "" {
		return nil, nil
	}
	owners, err := agents.shareOwners(ctx, m.Host)
	if err != nil {
		err = fmt.Errorf("cannot tell whether %s keeps key shares (imagebuild rollout --tolerate shares skips this): %w", m.ID, err)
		return nil, unanswered{err}
	}
	return owners, nil
}

func (s *Source) shareOwners(ctx context.Context, host string) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request, err := s.agentRequest(ctx, host, "/metrics")
	if err != nil {
		return nil, err
	}
	response, err := s.Agents.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusNotFound {
		return nil, nil
	}
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: HTTP status %d", request.URL, response.StatusCode)
	}
	metrics, err := text.ReadAll(response.Body, maxMetrics)
	if err != nil {
		return nil, err
	}
	return parseShareOwners(metrics)
}

// parseShareOwners leaves tokens out, because the holders can generate another one.
func parseShareOwners(metrics []byte) ([]string, error) {
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(metrics))
	if err != nil {
		return nil, err
	}
	var owners []string
	for _, series := range families["hostcheck_shares_outstanding"].GetMetric() {
		labels := map[string]string{}
		for _, label := range series.GetLabel() {
			labels[label.GetName()] = label.GetValue()
		}
		if kind := labels["kind"]; kind != keyshares.WrappingToken && kind != keyshares.RootToken {
			owners = append(owners, page.Printable(labels["owner"]))
		}
	}
	slices.Sort(owners)
	return slices.Compact(owners), nil
}
