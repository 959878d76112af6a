package host_test

import (
	"fmt"
	"strings"
	"testing"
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
