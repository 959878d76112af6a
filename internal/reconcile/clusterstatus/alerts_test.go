package clusterstatus

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/docs"
	"github.com/strongroom/strongroom/docs/monitoring"
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/outbox"
	"github.com/strongroom/strongroom/internal/agent/telemetry"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/roles"
	"github.com/strongroom/strongroom/internal/cluster/snapshot/snapshottest"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image/scan"
	"github.com/strongroom/strongroom/internal/node/expiry"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/vault/leases"
	"github.com/strongroom/strongroom/internal/vault/sealhealth"
)

// incident is a healthy cluster, with the status and the agent of its node b.
type incident struct {
	*cluster
	b     *operator.NodeStatus
	agent *telemetry.Exporter
	later time.Duration // until somebody runs status
}

func (i *incident) scrape(path, serverMetrics string) {
	probes := telemetry.Probes{ServerMetrics: func(context.Context) (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader(serverMetrics)), nil
	}}
	i.agent.Handler(probes, nil, slog.New(slog.DiscardHandler)).ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("GET", path, nil))
}

func (i *incident) raise(counter string) {
	i.scrape("/metrics/server", counter+" 0\n")
	i.scrape("/metrics/server", counter+" 1\n")
}

func (i *incident) verify(id string, outcome control.Outcome) {
	i.agent.SetReport(&report.Document{Started: time.Now(), Controls: []report.Control{{ID: id, Outcome: outcome}}}, false)
}

func (i *incident) setData(available, database uint64) {
	i.agent.SetStorage(func() telemetry.Storage {
		return telemetry.Storage{Database: database, Filesystems: map[string]telemetry.Filesystem{"data": {Size: 100, Available: available}}}
	})
}

func (i *incident) setSink(s telemetry.SnapshotsOf) {
	s.Sink = "s3"
	i.agent.SetSnapshots(telemetry.Snapshots{Active: true, Sinks: []telemetry.SnapshotsOf{s}})
}

func ends(kind expiry.Kind, name string, days time.Duration) counterpart {
	return counterpart{name + " on b", func(i *incident) {
		i.b.Expiry = append(i.b.Expiry, expiry.Entry{Kind: kind, Name: name}.Until(time.Time{}, time.Now().Add(days*expiry.Day)))
	}}
}

func fills(partition string) counterpart {
	return counterpart{"the " + partition + " partition is 91% full", func(i *incident) {
		i.b.Disks = []operator.Disk{{Name: partition, Size: 100 << 30, Available: 9 << 30}}
	}}
}

// counterpart is a text of status, and the condition of the alert that causes it.
type counterpart struct {
	want  string
	cause func(*incident)
}

var counterparts = map[string]counterpart{
	"NoActiveNode": {"does not serve", func(i *incident) {
		for _, n := range i.Nodes {
			n.Status.Server.State = operator.ServerLeaderless
		}
	}},
	"NodeSealed": {"imagebuild unseal", func(i *incident) {
		i.b.Server = operator.ServerStatus{State: operator.ServerSealed, Unseal: &operator.UnsealStatus{Required: 2}}
	}},
	"NodeNotServing": {"On b,", func(i *incident) { i.b.Server.State = operator.ServerDown }},
	"NodeNotVerified": {"swap-off", func(i *incident) {
		i.b.Verdict = &operator.Verification{Verdict: "fail", Failing: []string{"swap-off"}}
	}},
	"GateClosed": {"swap-off", func(i *incident) { i.b.Gate = &operator.Verification{Verdict: "fail", Failing: []string{"swap-off"}} }},
	"Drift": {"stopped passing in the last 15 minutes: logs-shipped", func(i *incident) {
		i.verify("logs-shipped", control.Pass)
		i.verify("logs-shipped", control.Fail)
	}},
	"UpgradeFellBack": {"fell back", func(i *incident) {
		i.b.Slots = &operator.Slots{State: slotstate.State{FellBack: "bad", Failed: []slotstate.Failure{{Image: slotstate.Image{RootHash: "bad"}}}}}
	}},
	"JoinStuck":            {"in the state prove", func(i *incident) { i.b.Join = &operator.JoinStatus{State: "prove", Reason: "no leader"} }},
	"CannotTakeOver":       {"a plugin is missing", func(i *incident) { i.b.Join = &operator.JoinStatus{Obstacles: []string{"a plugin is missing"}} }},
	"SealFails":            {sealhealth.Remedy, func(i *incident) { i.b.Seal = &sealhealth.State{Type: "transit", Failure: "denied"} }},
	"SealChangeUnfinished": {"change of the seal", func(i *incident) { i.agent.SetJoin(telemetry.Join{SealChange: report.SealChangePending}) }},
	"RetirementHeld":       {"in the state blind", func(i *incident) { i.agent.SetRetirement(telemetry.Retirement{State: "blind"}) }},
	"AgentSilent": {"has not verified", func(i *incident) {
		i.verify("swap-off", control.Pass)
		i.later = 6 * time.Minute
	}},
	"ToleranceLow":            {"so 0 can fail", func(i *incident) { i.silence(1) }},
	"MixedBaselines":          {"does not run on b", func(i *incident) { i.b.Image.RootHash = "old" }},
	"RememberedSharesUseless": {"cannot unseal itself", func(i *incident) { i.b.SelfUnseal = &unsealstate.State{Condition: unsealstate.Outdated} }},
	"NodeNotEnrolled":         {"--remember", func(i *incident) { i.b.SelfUnseal = &unsealstate.State{Condition: unsealstate.Unenrolled} }},
	"RekeyTorn":               {"Before anything else", func(i *incident) { i.b.Shares.Tear = raftdata.Tear{Damage: "keyring"} }},
	"SharesOutstanding": {"shares fetch", func(i *incident) {
		i.b.Shares.Outstanding = []operator.OutstandingShare{{ID: "1", Owner: "bob", Description: "a token"}}
	}},
	"RoleLacksCA": {"admins lacks a CA", func(i *incident) {
		i.agent.SetRoles(telemetry.Roles{Readable: true, States: []roles.State{{Role: "admins", Missing: 1}}})
	}},
	"RolesUnreadable": {"cannot read the login roles", func(i *incident) { i.agent.SetRoles(telemetry.Roles{}) }},
	"OperatorRefused": {"has refused a client", func(i *incident) {
		path := filepath.Join(i.t.TempDir(), "counters.json")
		must.Do(os.WriteFile(path, must.Get(json.Marshal(operator.Counters{LastRefusal: time.Now()})), 0o600))
		i.agent.ExportOperator(path)
	}},

	"ExpiresSoon":       ends(expiry.Token, "seal.token", 20),
	"ExpiryCritical":    ends(expiry.Token, "seal.token", 2),
	"CertificateEnds":   ends(expiry.Certificate, "tls.cert", 13),
	"RoleCAEnds":        ends(expiry.CA, "role/admins", 29),
	"OperatorCAEnds":    ends(expiry.CA, "operator.ca", 29),
	"WaiverEnds":        ends(expiry.Waiver, "waiver/swap-off", 13),
	"LicenseEnds":       ends(expiry.License, "license.key", 29),
	"PackagesOld":       ends(expiry.Software, "image.packages", -1),
	"ServerSupportEnds": ends(expiry.Software, "image.server-support", 29),
	"ServerUnsupported": {"On b, the support of the server's release 2.5.5 has ended", func(i *incident) {
		i.agent.SetServer(telemetry.Server{Version: "2.5.5", Support: telemetry.SupportEnded})
	}},
	"ExpiryUnknown": {"No end date is known", func(i *incident) {
		i.b.Expiry = append(i.b.Expiry, expiry.Entry{Name: "tls.fallback.cert"}.ExpiryUnknown("it is damaged"))
	}},
	"FallbackCertificate": {"fallback certificate", func(i *incident) {
		i.agent.SetExpiring(func() []expiry.Entry { return []expiry.Entry{{Name: "tls.cert", Note: expiry.FallbackNote}} })
	}},

	"DataPartitionFull":  fills("data"),
	"AuditPartitionFull": fills("audit"),
	"VarPartitionFull":   fills("var"),
	"DataPartitionFillingUp": {"full within four days", func(i *incident) {
		i.setData(70, 0)
		i.scrape("/metrics", "")
		i.setData(60, 0)
		i.later = 2 * time.Hour
	}},
	"RestoreNeedsRoom": {"too little room for a restore", func(i *incident) { i.setData(50, 26) }},
	"LeasesGrowing":    {"leases are filling", func(i *incident) { i.b.Leases = &leases.Status{Warning: true} }},

	"AuditSinkFails":     {"an audit device has failed", func(i *incident) { i.raise("vault_audit_sink_failure") }},
	"AuditBlocked":       {"all audit devices", func(i *incident) { i.raise("vault_audit_log_response_failure") }},
	"AuditDeviceMissing": {"lacks an audit device", func(i *incident) { i.verify("api-audit-devices-two", control.Fail) }},
	"AuditFileSilent": {"nothing has been written", func(i *incident) {
		i.agent.ExportServerState(func() telemetry.ServerState { return telemetry.ServerState{State: operator.ServerActive} })
		i.scrape("/metrics", "")
		i.agent.SetAuditLog(&telemetry.AuditLog{Written: time.Now().Add(-expiry.Day)})
	}},
	"AuditUnwatched":    {"not being searched", func(i *incident) { i.agent.SetRootTokens(&telemetry.RootTokens{Watched: time.Now().Add(-time.Hour)}) }},
	"RootTokenUsed":     {"a root token was used", func(i *incident) { i.agent.SetRootTokens(&telemetry.RootTokens{Watched: time.Now(), Last: time.Now()}) }},
	"JournalNotShipped": {"log receiver", func(i *incident) { i.agent.SetShipping(&telemetry.Shipping{Newest: time.Now()}) }},

	"AuditUploadFails": {"upload of audit entries to s3", func(i *incident) {
		i.agent.SetOutbox(&outbox.Status{Stores: []outbox.StoreStatus{{Name: "s3", Error: "denied"}}})
	}},
	"AuditOnlyOnNode": {"exist only on b", func(i *incident) {
		i.b.Audit = &operator.AuditStatus{At: time.Now(), Sealing: true, OnlyHereSince: time.Now().Add(-49 * time.Hour)}
	}},
	"AuditNotSealed": {"b cannot seal", func(i *incident) { i.b.Audit = &operator.AuditStatus{At: time.Now(), Sealing: true, Error: "no space"} }},
	"AuditEntriesLost": {"b has LOST", func(i *incident) {
		i.b.Audit = &operator.AuditStatus{At: time.Now(), Sealing: true, LostAt: time.Now()}
	}},

	"SnapshotOld":     {"older than a day", func(i *incident) { i.setSink(telemetry.SnapshotsOf{Verified: time.Now().Add(-25 * time.Hour)}) }},
	"SnapshotFailing": {"backup to s3 has failed", func(i *incident) { i.setSink(telemetry.SnapshotsOf{Verified: time.Now(), Failed: true}) }},
	"SnapshotIgnored": {"left alone", func(i *incident) {
		i.setSink(telemetry.SnapshotsOf{Verified: time.Now(), Ignored: map[string]int{"foreign": 1}})
	}},
	"RestoreFailed":    {"restore test of a backup in s3", func(i *incident) { i.setSink(telemetry.SnapshotsOf{Verified: time.Now(), RestoreFailed: true}) }},
	"SnapshotNone":     {"no store has a backup", func(i *incident) { i.setSink(telemetry.SnapshotsOf{}) }},
	"RecoveryUnproven": {"NOT PROVEN", func(i *incident) { i.replaceBackup(snapshottest.Backup{Age: 4 * expiry.Day}) }},
}

func (i *incident) status() (shown string, r *Report) {
	i.b.Warnings = i.agent.Warnings(time.Now().Add(i.later))
	run := &clusterdir.Run{Dir: i.dir, Provider: i.site, Platforms: i.site.platforms(), Access: reader{}}
	r = summarize(i.t.Context(), run, i.View, scan.Options{}, sameCopy)
	return fmt.Sprint(r.Headline(), r.Summary(), r.WarningSentences(), r.Tasks), r
}

func newIncident(t *testing.T) *incident {
	c := healthyCluster(t)
	return &incident{cluster: c, b: c.Nodes[1].Status, agent: telemetry.NewExporter(telemetry.Build{})}
}

func TestStatusKnowsWhatEachAlertKnows(t *testing.T) {
	healthy, _ := newIncident(t).status()
	rules := regexp.MustCompile(`- alert: Strongroom(\w+)`).FindAllStringSubmatch(monitoring.Rules, -1)
	if len(rules) != len(counterparts) {
		t.Errorf("%d alerts have %d counterparts", len(rules), len(counterparts))
	}
	for _, rule := range rules {
		t.Run(rule[1], func(t *testing.T) {
			test, exists := counterparts[rule[1]]
			if !exists {
				t.Fatal("status has no counterpart: add it to Exporter.Warnings in package telemetry, and to this test")
			}
			i := newIncident(t)
			test.cause(i)
			shown, r := i.status()
			if !strings.Contains(shown, test.want) || strings.Contains(healthy, test.want) {
				t.Errorf("%q must be only in the first of\n%s\n%s", test.want, shown, healthy)
			}
			for _, w := range r.Warnings {
				_, hasPage := docs.Find(w.Topic)
				if !hasPage || w.Alert != "Strongroom"+rule[1] {
					t.Errorf("got the warning %#v", w)
				}
			}
		})
	}
}
