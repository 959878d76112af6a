package gcp

import (
	"context"

	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/lifecycle"
)

func retirement() *cloud.Lifecycle {
	return &cloud.Lifecycle{
		Block: cloud.Block{Label: Name},
		Open:  func(i cloud.Instance, _ cloud.Options) lifecycle.Cloud { return &notices{metadata: i.Metadata} },
	}
}

// notices are those of Google Cloud. Reference: Compute Engine, "View and query VM metadata" (preempted,
// maintenance-event) and, for shutdown-details/stop-state, the watcher gracefulshutdown of Google's guest agent. It has
// no lifecycle hook: the instance stops when its configured period is over.
type notices struct{ metadata cloud.Metadata }

func (g *notices) Poll(ctx context.Context) (lifecycle.Notice, error) {
	const instance = "/computeMetadata/v1/instance/"
	for _, c := range []struct {
		path, value string
		notice      lifecycle.Notice
	}{
		{"preempted", "TRUE", lifecycle.Notice{Action: lifecycle.Terminate, Reason: "Compute Engine preempts this instance"}},
		{"shutdown-details/stop-state", "PENDING_STOP", lifecycle.Notice{Action: lifecycle.Terminate, Reason: "Compute Engine stops or deletes this instance"}},
		// The instance is restarted on another host, with its disks.
		{"maintenance-event", "TERMINATE_ON_HOST_MAINTENANCE", lifecycle.Notice{Action: lifecycle.Restart, Reason: "Compute Engine restarts this instance for maintenance"}},
	} {
		value, err := poll(ctx, g.metadata, instance+c.path)
		if err != nil {
			return lifecycle.Notice{}, err
		}
		if value == c.value {
			return c.notice, nil
		}
	}
	return lifecycle.Notice{}, nil
}

func (g *notices) Extend(context.Context, lifecycle.Notice) error  { return nil }
func (g *notices) Release(context.Context, lifecycle.Notice) error { return nil }

// poll reads a document of the metadata service, and returns "" if there is none.
func poll(ctx context.Context, metadata cloud.Metadata, path string) (string, error) {
	return cloud.Entry{Service: metadataService, Path: path}.Poll(ctx, metadata)
}
