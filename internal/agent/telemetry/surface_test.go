package telemetry_test

import (
	"regexp"
	"strings"
	"testing"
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
	"github.com/strongroom/strongroom/internal/conventions/surface"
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
		d.Profile.Parameters = map[string]string{"alias_series": "on"}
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

// Names, types and labels of metrics stay, and so do the words of labels that have a list of them.
func TestSurfaceOfMetrics(t *testing.T) {
	all := surface.Promises{}
	page := get(everything().Handler(says(anActive), nil, quiet), "GET", "/metrics").Body.String()
	for line := range strings.Lines(page) {
		if kind, ok := strings.CutPrefix(line, "# TYPE hostcheck_"); ok {
			name, kind, _ := strings.Cut(strings.TrimSpace(kind), " ")
			all["hostcheck_"+name] = kind
		}
		if !strings.HasPrefix(line, "hostcheck_") {
			continue
		}
		name, labels, _ := strings.Cut(line, "{")
		for _, l := range regexp.MustCompile(`(\w+)="([^"]*)"`).FindAllStringSubmatch(labels, -1) {
			all[name+" "+l[1]] = "label"
			if strings.HasPrefix(l[1], "hostcheck_") || l[1] == "severity" || l[1] == "status" {
				all[name+" "+l[1]+" "+l[2]] = "value"
			}
		}
	}
	surface.Keep(t, "metrics-prometheus", all)
}

// StatsD has no labels: their values are parts of a name. DogStatsD has tags.
func TestSurfaceOfStatsD(t *testing.T) {
	plain, dog := newReceiver(t), newReceiver(t)
	e := everything()
	push(t, e, telemetry.StatsD{StatsDAddress: plain.addr(), DogStatsDAddr: dog.addr(), DisableHostname: true}, quiet)
	const last = "hostcheck.waiver_days_left"
	all := surface.Promises{}
	for name, r := range map[string]*receiver{"statsd": plain, "dogstatsd": dog} {
		for deadline := time.Now().Add(20 * time.Second); !r.has(last) && time.Now().Before(deadline); {
			time.Sleep(10 * time.Millisecond)
		}
		r.mu.Lock()
		for line := range r.seen {
			key, value, _ := strings.Cut(line, ":")
			key = name + " " + regexp.MustCompile(`^(hostcheck\.(node\.CLUSTER\.NODE\.)?(drift|waiver_days_left|tls_days_left|check_failed\.\w+))\..*`).ReplaceAllString(key, "$1.NAME")
			parts := strings.SplitN(value, "|", 3)
			all[key] = parts[1]
			if len(parts) == 3 {
				for tag := range strings.SplitSeq(strings.TrimPrefix(parts[2], "#"), ",") {
					tag, _, _ = strings.Cut(tag, ":")
					all[key+" "+tag] = "tag"
				}
			}
		}
		r.mu.Unlock()
	}
	surface.Keep(t, "metrics-statsd", all)
}

// Whoever filters the journal has the ids of messages and the names of fields in a script.
func TestSurfaceOfJournal(t *testing.T) {
	j, sent := recorder()
	for _, err := range []error{
		j.Report(document(nil)), j.Report(document(passing)), j.Join(telemetry.Join{State: telemetry.JoinReady}),
		j.Retirement(telemetry.Retirement{State: "watching"}), j.RootToken(telemetry.RootToken{}),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	all := surface.Promises{}
	for _, e := range sent() {
		id := "MESSAGE_ID=" + e.fields["MESSAGE_ID"]
		all[id] = "entry"
		delete(e.fields, "MESSAGE_ID")
		for name := range e.fields {
			all[id+" "+name] = "field"
		}
	}
	surface.Keep(t, "journal", all)
}
