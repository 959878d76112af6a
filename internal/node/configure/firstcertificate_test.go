package configure_test

import (
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestFirstBootWaitsForItsCertificateWithoutFailing(t *testing.T) {
	e := newEnrollee(t)
	_, err := configure.RunAndRecord(t.Context(), e.Options, func(time.Duration) bool {
		if status := read(t, e.Root, check.ConfigureErrorPath); !strings.Contains(status, "waits for a certificate") {
			t.Errorf("the status of the waiting node is %q", status)
		}
		e.sign(e.enrolment().Request)
		return true
	})
	must.NoError(t, err)
	if _, err := os.Stat(e.Root + check.ConfigureErrorPath); err == nil {
		t.Error("the configured node still reports an error")
	}
}

func TestOnlyAHealthyFirstRunWaitsForACertificate(t *testing.T) {
	for name, c := range map[string]struct {
		prepare  func(*enrollee)
		noNotify bool
		want     time.Duration
	}{
		"nobody signs":             {want: configure.FirstCertificateWait},
		"the unit allows no delay": {noNotify: true},
		"a second run":             {prepare: func(e *enrollee) { configure.Record(e.Options, e.run()) }},
		"a node that ran before":   {prepare: func(e *enrollee) { put(e.t, e.Root, check.NodeIDPath, "earlier\n") }},
		"a reset": {prepare: func(e *enrollee) {
			e.fails(e.run(), "waits for a certificate")
			put(e.t, e.Root, node.IdentityPath, "{}")
		}},
		"an unusable certificate": {prepare: func(e *enrollee) {
			e.fails(e.run(), "waits for a certificate")
			must.NoError(e.t, configure.Order{Chain: e.root.PEM}.Place(e.Root))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnrollee(t)
			now := time.Now()
			e.Now = func() time.Time { return now }
			if c.prepare != nil {
				c.prepare(e)
			}
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				_, err := configure.RunAndRecord(t.Context(), e.Options, func(time.Duration) bool { return !c.noNotify })
				if waited := time.Since(began).Truncate(time.Minute); err == nil || waited != c.want {
					t.Errorf("got the error %v after %s, want one after %s", err, waited, c.want)
				}
			})
		})
	}
}
