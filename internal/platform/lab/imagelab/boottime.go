package imagelab

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/strongroom/strongroom/internal/agent/boottime"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
)

// BootTimes reads from the agent's metrics how long the boot took; the units that took longest come first.
func BootTimes(metrics []byte) (boottime.Boot, error) {
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(metrics))
	if err != nil {
		return boottime.Boot{}, err
	}
	boot := boottime.Boot{Phases: bootParts(families[telemetry.BootPhase]), Waits: bootParts(families[telemetry.BootWait])}
	order := []string{"firmware", "loader", "kernel", "initrd", "userspace"}
	slices.SortFunc(boot.Phases, func(a, b boottime.Part) int { return slices.Index(order, a.Name) - slices.Index(order, b.Name) })
	slices.SortStableFunc(boot.Waits, func(a, b boottime.Part) int { return cmp.Compare(b.Duration, a.Duration) })
	return boot, nil
}

func bootParts(family *dto.MetricFamily) []boottime.Part {
	var parts []boottime.Part
	for _, m := range family.GetMetric() {
		parts = append(parts, boottime.Part{Name: m.GetLabel()[0].GetValue(), Duration: time.Duration(m.GetGauge().GetValue() * float64(time.Second))})
	}
	return parts
}
