package agent

import (
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

func TestLoginCountsAsLostOnlyAfterItHasHadTimeToSucceed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		session := cluster.NewSession(reference.Secret{}, func() *node.Auth { return &node.Auth{Method: "cert"} }, nil)
		a := &Agent{Options: Options{Member: unsealedMember{}, Session: session, Interval: DefaultInterval,
			Exporter: telemetry.NewExporter(telemetry.Build{}), Log: slog.New(slog.DiscardHandler)}}
		a.material = newRenewable("", "", a.Log, a.Exporter.SetTLSExpiry)
		go a.watchRoles(t.Context())
		warns := func() bool {
			isAboutRoles := func(w operator.Warning) bool { return w.Alert == "StrongroomRolesUnreadable" }
			return slices.ContainsFunc(a.Exporter.Warnings(time.Now()), isAboutRoles)
		}

		time.Sleep(45 * time.Second)
		if warns() {
			t.Error("the node warns before a login that has met an election is repeated")
		}
		time.Sleep(time.Minute)
		if !warns() {
			t.Error("the node does not warn of a login that never succeeds")
		}
	})
}
