package rebind

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/node/binding"
)

// announce replaces any earlier announcement.
func (n Node) announce(ctx context.Context, call *worker.Call, p messages.AnnounceParameters, now boot) (string, error) {
	for _, part := range n.partitions() {
		if !part.mounted {
			return "", operator.Errorf(operator.Refused, "imagebuild node status shows what to do", "%s is not open", part.label)
		}
	}
	if p.Cancel {
		return "no change is announced", n.endAll(ctx)
	}
	if longest := int64(binding.LongestAnnouncement.Seconds()); p.Seconds < 1 || p.Seconds > longest {
		return "", operator.Errorf(operator.Malformed, "", "an announcement lasts from 1 to %d seconds", longest)
	}
	until := n.Now().UTC().Add(time.Duration(p.Seconds) * time.Second)
	r := &record{Announcement: binding.Announcement{Change: p.Change, By: call.Client.Name, Until: until}, Before: now}
	policies, err := n.prepare(r)
	if err != nil {
		return "", operator.Errorf(operator.Refused, "make the change without an announcement, and then unlock the node", "%w", err)
	}
	if err := n.endAll(ctx); err != nil {
		return "", err
	}
	for _, pcrs := range policies {
		n.Say("adding an interim key slot to each partition")
		if err := n.each(func(part partition) error { return n.bind(ctx, part, byTPM, pcrs) }); err != nil {
			return "", err
		}
	}
	if err := n.each(r.writeTo); err != nil {
		return "", err
	}
	summary := "expects a change until " + until.Format(time.RFC3339)
	if r.AnyCode {
		return summary, nil
	}
	if follow := n.takeSharesAlong(ctx, sameCodePCRs); !follow {
		summary += ", but will lose its remembered shares"
	}
	return summary, nil
}

// prepare sets the record's authorities, and returns the PCRs of each interim slot.
func (n Node) prepare(r *record) ([]string, error) {
	if r.AnyCode {
		return []string{anyCodePCRs}, nil
	}
	authorities, err := n.authorities(r.Before)
	if err != nil {
		return nil, err
	}
	if len(authorities) == 0 {
		return nil, errors.New("the firmware does not measure which certificate has signed the image")
	}
	r.Authorities = authorities
	if r.Next == (binding.Kernel{}) {
		return []string{sameCodePCRs}, nil
	}
	r.Authorities = append(r.Authorities, r.Next.Certificate)
	programs, err := n.predictPrograms(r.Before, r.Next.Authenticode)
	if err != nil {
		return nil, err
	}
	return []string{sameCodePCRs, fmt.Sprintf("2:sha256+4:sha256=%x+12:sha256", programs)}, nil
}
