package resource_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

func TestOutboundReadsTheSetsInTheKernel(t *testing.T) {
	for _, c := range []struct {
		require, elements string
		want              control.Outcome
		details           string
	}{
		{"limited", "egress4 { 10.0.0.0/8 }; egress_ports4 { 10.4.0.0/24 . 636 }", control.Pass, ""},
		{"limited", "egress4 { 0.0.0.0/0 }", control.Fail, "0.0.0.0/0"},
		{"limited", "egress4 { 0.0.0.0/1, 128.0.0.0/1 }", control.Fail, "0.0.0.0/0"},
		{"limited", "egress_ports6 { ::/0 . 443 }", control.Fail, "::/0 port 443"},
		{"resolver", "egress4 { 10.0.0.0/8 }", control.Pass, ""},
		{"resolver", "resolver4 { 127.0.0.1 }", control.Fail, "not running"},
		{"resolver", "resolver4 { 127.0.0.1 }; restricted_ports { 53 timeout 1h }", control.Pass, ""},
	} {
		t.Run(c.elements, func(t *testing.T) {
			nstest.EnterNewNetwork(t)
			rendered, err := catalogueFirewall(t).Render(control.Profile{})
			if err != nil {
				t.Fatal(err)
			}
			loadRules(t, string(rendered[0].Content))
			for set := range strings.SplitSeq(c.elements, "; ") {
				loadRules(t, "add element inet strongroom "+set)
			}
			live, err := host.Live(host.LiveOptions{})
			if err != nil {
				t.Fatal(err)
			}
			defer live.Close()
			got, details := evaluate(t, &resource.Outbound{Require: c.require}, live, control.StageRun)
			if got != c.want || !strings.Contains(details, c.details) {
				t.Errorf("%s, want %s with %q:\n%s", got, c.want, c.details, details)
			}
		})
	}
}
