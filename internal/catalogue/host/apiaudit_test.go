package host_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestReceiversElsewhereAreToldApartWithoutTheirAddresses(t *testing.T) {
	v := unsealed()
	v.answers["sys/audit"] = `{"data":{
		"a/":{"type":"socket","options":{"address":"logs.example:9090"}},
		"b/":{"type":"socket","options":{"address":"logs.example:9090","socket_type":"tcp"}},
		"c/":{"type":"socket","options":{"address":"logs.example:9091"}},
		"d/":{"type":"socket","options":{"address":"127.0.0.1:9090","socket_type":"udp"}},
		"e/":{"type":"http","options":{"uri":"https://logs.example/?key=1"}}}}`
	d, err := member(t, v, "hvs.agent", nil)().AuditDevices(t.Context())
	if err != nil || len(d) != 5 {
		t.Fatalf("%+v, %v", d, err)
	}
	if d[0].Receiver != d[1].Receiver || d[0].Receiver == d[2].Receiver || d[3].Receiver != "udp 127.0.0.1:9090" ||
		d[4].Receiver == "" || strings.Contains(fmt.Sprint(d), "logs.example") {
		t.Errorf("%+v", d)
	}
}

func TestUnusedAuditDeviceIsReportedOnlyForThePresentTerm(t *testing.T) {
	a := newAgent(t)
	page := "v_audit_log_request_count N\nv_audit_file__log_request_count N\n"
	var requests atomic.Int64
	var opened atomic.Bool
	a.onRequest = func(string) {
		shown := page
		if opened.Load() {
			shown += "v_audit_syslog__log_request_count N\n"
		}
		a.answer("sys/metrics", strings.ReplaceAll(shown, "N", fmt.Sprint(requests.Add(1))))
	}
	a.answer("sys/audit", `{"data":{"file/":{"type":"file"},"syslog/":{"type":"syslog"}}}`)
	require := func(leader string, unused bool, pages int) {
		t.Helper()
		a.answer("sys/leader", `{"ha_enabled":true,`+leader+`}`)
		if d := must.Get(a.open().AuditDevices(t.Context())); d[0].Unused || d[1].Unused != unused {
			t.Errorf("with %s: %+v", leader, d)
		}
		a.expectAsked("sys/metrics", pages, pages)
	}
	require(`"is_self":true,"active_time":"first"`, true, 3)
	require(`"is_self":true,"active_time":"first"`, true, 0)
	require(`"is_self":false`, false, 0)
	opened.Store(true)
	require(`"is_self":true,"active_time":"second"`, false, 2)
}

// An emulated node takes seconds for one page of metrics, and the check reads several.
func TestUnusedAuditDeviceIsFoundOnASlowServer(t *testing.T) {
	t.Parallel()
	a := newAgent(t)
	var pages atomic.Int64
	a.onRequest = func(path string) {
		if path != "sys/metrics" {
			return
		}
		time.Sleep(2 * time.Second)
		a.answer(path, fmt.Sprintf("v_audit_log_request_count %d\nv_audit_file__log_request_count %[1]d\n", pages.Add(1)))
	}
	a.answer("sys/audit", `{"data":{"file/":{"type":"file"},"syslog/":{"type":"syslog"}}}`)

	syslog := must.Get(a.open().AuditDevices(t.Context()))[1]

	if !syslog.Unused || syslog.UseError != "" {
		t.Errorf("got %+v", syslog)
	}
}
