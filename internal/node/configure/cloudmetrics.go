package configure

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/cloud/all"
)

// omitMetricsOfOtherClouds keeps the server from exiting at its start for lack of a cloud's credentials. Only that cloud's metadata
// service can provide them, because a control forbids variables such as GOOGLE_APPLICATION_CREDENTIALS.
func (r *run) omitMetricsOfOtherClouds(ctx context.Context) error {
	telemetry := r.config.Server.Top().Block("telemetry")
	for _, p := range all.Providers() {
		setting := telemetry.Get(p.MetricsSetting)
		if setting == nil || r.machine.Platform == p.Name {
			continue
		}
		telemetry.Values = slices.DeleteFunc(telemetry.Values, func(v *settings.Value) bool { return v == setting })
		r.opts.Log.ErrorContext(ctx, "the server sends no metrics to a cloud in which it does not run, because it has no credentials",
			"cloud", p.Name, "hint", "remove "+p.MetricsSetting+" from node.hcl")
	}
	return nil
}
