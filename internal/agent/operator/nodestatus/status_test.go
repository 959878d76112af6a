package nodestatus

import (
	"context"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestSlowFilesLeaveTheOthersTheirTimeToAnswer(t *testing.T) {
	var deadline time.Time
	r := Reader{Root: t.TempDir(), Units: func(ctx context.Context) ([]host.UnitStatus, error) {
		deadline, _ = ctx.Deadline()
		return nil, nil
	}}
	report := r.path(telemetry.ReportPath)
	must.NoError(t, os.MkdirAll(filepath.Dir(report), 0o700))
	must.NoError(t, syscall.Mkfifo(report, 0o600))
	handled := make(chan error)
	go func() {
		_, err := r.Handle(t.Context(), &worker.Call{}, struct{}{})
		handled <- err
	}()

	writer, err := os.OpenFile(report, os.O_WRONLY, 0) // It returns once the status reads the report.
	must.NoError(t, err)
	stillReading := time.Now()
	must.NoError(t, writer.Close())
	must.NoError(t, <-handled)
	if left := deadline.Sub(stillReading); left < askTimeout {
		t.Errorf("systemd had only %s of %s", left, askTimeout)
	}
}
