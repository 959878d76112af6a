package telemetry_test

import (
	"time"

	"github.com/strongroom/strongroom/internal/agent/boottime"
	"github.com/strongroom/strongroom/internal/agent/outbox"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
	"github.com/strongroom/strongroom/internal/cloud/lifecycle"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/vault/leases"
	"github.com/strongroom/strongroom/internal/vault/sealhealth"
)

// everything is an exporter that has something for each of its metrics.
func everything() *telemetry.Exporter {
	e := verifiedNode()
	e.SetNode(telemetry.Node{ID: "i-1", Cluster: "CLUSTER", Address: "NODE"})
	e.SetServer(telemetry.Server{Version: "1.21.1", Known: true, SupportEnds: time.Now()})
	e.SetPackagesDate(time.Now())
	e.SetBoot(boottime.Boot{Phases: []boottime.Part{{Name: "kernel", Duration: time.Second}}, Waits: []boottime.Part{{Name: "var.mount", Duration: time.Second}}})
	e.SetListening("mounts", true)
	e.SetTLSExpiry("node", time.Now())
	e.SetJoin(telemetry.Join{State: telemetry.JoinReady, States: words(cluster.States), Kinds: []string{"audit"}, Awaited: []string{"https://10.0.0.3:8200"}})
	e.SetRetirement(telemetry.Retirement{State: "watching", States: words(lifecycle.States)})
	e.SetSnapshots(everySnapshot())
	e.SetRootTokens(&telemetry.RootTokens{Watched: time.Now(), Last: time.Now()})
	e.SetShipping(&telemetry.Shipping{Newest: time.Now(), Shipped: time.Now()})
	waiting := outbox.Status{At: time.Now(), OnlyHereSince: time.Now(), Stores: []outbox.StoreStatus{{Name: "s3"}}}
	waiting.LostAt = time.Now()
	e.SetOutbox(&waiting)
	e.SetStorage(everyDisk)
	e.SetLeases(&leases.Status{Count: 9, Capacity: 10, Limit: leases.Memory, Warning: true, Mount: "auth/approle/"})
	e.SetExpiring(func() []expiry.Entry {
		dates := someDates()
		dates[0].Note = expiry.FallbackNote
		return dates
	})
	e.ExportServerState(func() telemetry.ServerState { return telemetry.ServerState{State: "active", HasJoined: true} })
	e.ExportShares(someShares)
	e.ExportTear(func() (raftdata.Tear, error) { return raftdata.Tear{}, nil })
	e.ExportRecovery(func() map[string]time.Time { return map[string]time.Time{"backup": {}} })
	e.ExportSelfUnseal(func() *unsealstate.State { return &unsealstate.State{Condition: unsealstate.Ready} })
	e.ExportSeal(func() *sealhealth.State { return &sealhealth.State{Type: "transit", Key: "unseal"} })
	e.SetRefused(3, true)
	e.ExportOperator("testdata/operator-counters.json")
	e.SetRoles(telemetry.Roles{Readable: true, States: []roles.State{{Role: "admins", Expires: time.Now()}}})
	e.SetAuditLog(&telemetry.AuditLog{Size: 2, Available: 1, Written: time.Now()})
	e.SetReport(document(func(d *report.Document) {
		d.Controls[2].Outcome = control.Waived
		d.Controls[2].Waiver = &report.Waiver{Expires: time.Now()}
	}), false)
	return e
}

func words[T ~string](list []T) []string {
	var out []string
	for _, word := range list {
		out = append(out, string(word))
	}
	return out
}
