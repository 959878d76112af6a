package nodeclient

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator/diagnose"
)

func TestUnitsErrorIsQuotedInsteadOfItsLastLine(t *testing.T) {
	const proxy = "\n2027-01-05T14:49:41.706Z [INFO]  proxy environment: http_proxy=\"\"\n"
	for journal, want := range map[string]string{
		"ERROR: disable_mlock must be configured 'true' or 'false': Mlock prevents\nmemory from being swapped" + proxy: "ERROR: " +
			"disable_mlock must be configured 'true' or 'false': Mlock prevents memory from being swapped",
		"Error initializing core: no key" + proxy:                                                           "Error initializing core: no key",
		"Unknown storage type file" + proxy:                                                                 "Unknown storage type file",
		"2027-01-05T14:49:41.706Z [ERROR] core: no seal" + proxy:                                            "[ERROR] core: no seal",
		`{"@level":"error","@message":"no seal","@timestamp":"2027"}` + "\n" + `{"@level":"info"}`:          `{"@level":"error","@message":"no seal"}`,
		"hostcheck: no bucket\n  hint: create it":                                                           "hostcheck: no bucket; hint: create it",
		"Error initializing core: no key\n==> Vault server started! Log data will stream in below:" + proxy: "",
	} {
		var last lastError
		for line := range strings.Lines(journal) {
			last.add(diagnose.Entry{PID: 7, Message: line})
		}
		if got := last.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
