package telemetry_test

import (
	"context"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
)

func TestRelayDoesNotFeedItself(t *testing.T) {
	address := porttest.Address(t, "127.0.0.1")
	var log proctest.Log
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		telemetry.Relay(ctx, address, address, slog.New(hints.NewTextHandler(&log, nil)))
	}()
	server := must.Get(net.Dial("udp", address))
	defer server.Close()
	eventually.True(t, "the relay refuses", time.Minute, func() bool {
		_, _ = server.Write([]byte("vault.core.unsealed:1|g")) // The relay may not listen yet.
		return strings.Contains(log.String(), "the relay's own address")
	})
	cancel()
	<-done
}
