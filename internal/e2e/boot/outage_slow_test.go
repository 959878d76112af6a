//go:build boot && slow

package boot

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/image/secureboot"
	"github.com/strongroom/strongroom/internal/image/secureboot/secureboottest"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

const failingControl = `family: site
controls:
  - id: site-kernel-other
    title: The kernel is not Linux
    severity: must
    stage: boot
    refs: ["SITE 1"]
    rationale: The test needs a control that fails on every node.
    fix: waive it
    resources:
      - kernel_fact: {path: /proc/sys/kernel/ostype, is: Other}
`

// TestBootOutlastsAnOutage boots the image with the most units that wait for the configuration: it encrypts its data and ships its journal. A server
// that node.hcl refers to refuses its requests at first, on the boot that creates the partitions and on the next one. A waiver of the image has
// expired, and the log receiver never responds. The server has to start both times without a reboot.
func TestBootOutlastsAnOutage(t *testing.T) {
	key := secureboottest.Key(t, 2048)
	signer, err := secureboot.New(key, secureboottest.Certificate(t, key))
	if err != nil {
		t.Fatal(err)
	}
	// The bake refuses a waiver that has expired, so the compiler must not use up its time.
	if _, err := hostcheck(runtime.GOARCH); err != nil {
		t.Fatal(err)
	}
	expires := time.Now().Add(time.Minute).UTC()
	if err := bake(t.Context(), recipe{
		name: "outage", parameters: map[string]string{"data_encryption": "tpm", "log_shipping": "journal-upload"}, secureBoot: &signer, controls: failingControl,
		waivers: fmt.Sprintf("waivers: [{control: site-kernel-other, reason: a test, owner: lab, expires: %q}]", expires.Format(time.RFC3339)),
	}); err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Until(expires))

	segment, err := network.New(testLog())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { segment.Close() })
	authority := newAuthority(t)
	var back atomic.Bool
	serve(t, segment, authority, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !back.Load() {
			http.NotFound(w, r)
			return
		}
		_, _ = w.Write(authority.CA())
	}))
	lease, err := segment.Lease(qemu.DefaultName, imagelab.PortAPI)
	if err != nil {
		t.Fatal(err)
	}
	recipient, err := agekey.Generate()
	if err != nil {
		t.Fatal(err)
	}
	credentials, err := authority.Credentials(imagelab.IdentityOf(lease, imagelab.Services{},
		fmt.Sprintf("recovery {\n  recipients = [%q]\n  deliver_to = [\"node\"]\n}\n", recipient.Recipient()),
		"logs {\n  receiver = \"https://host.lab:19532\"\n  ca = \"https://host.lab:8443/ca.pem\"\n}\n"))
	if err != nil {
		t.Fatal(err)
	}
	tpm, err := qemu.NewTPM(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	list := signer.SignatureList()
	config := qemu.Config{
		Name: qemu.DefaultName, Network: segment, Disk: newDisk(t, filepath.Join(workDir, "outage", "disk.raw")), UUID: qemu.NewUUID(), Credentials: credentials,
		TPM: tpm, SecureBoot: &qemu.SecureBoot{PK: list, KEK: list, DB: list},
	}

	for _, boot := range []string{"the first boot", "the second boot"} {
		back.Store(false)
		booted := startAs(t, authority, config)
		waiting := verdictOf(t, booted)
		if waiting.HostVerdict() != check.Fail || !slices.Contains(waiting.Unsafe().IDs(), "vault-config-immutable") {
			t.Fatalf("%s: the gate is not closed for the missing configuration: %s", boot, waiting.Unsafe())
		}
		back.Store(true)
		running := awaitReport(t, booted, func(d *report.Document) bool { return d.Stage >= control.StageRun && d.HostVerdict() == check.Pass })
		t.Logf("%s: the server runs after %.0f s", boot, booted.Uptime().Seconds())
		if running.Verdict != check.Fail || !slices.Equal(running.Blocking().IDs(), []string{"site-kernel-other"}) {
			t.Errorf("%s: the expired waiver has to fail the report: %s", boot, running.Blocking())
		}
		// The shipper is activating between its attempts. It is inactive if it was skipped.
		for _, o := range controlOf(t, running, "logs-shipped").Observations {
			if o.Resource == "unit_state:strongroom-ship.service" && o.Got == "loaded, inactive" {
				t.Errorf("%s: the log shipper was not started", boot)
			}
		}
		for path, want := range map[string]int{"/livez": http.StatusOK, "/healthz": http.StatusNotImplemented} { // the server is not initialized
			if status, body, err := booted.Get(t.Context(), imagelab.PortTelemetry, path); status != want {
				t.Errorf("%s: %s: status %d, %s, error %v", boot, path, status, body, err)
			}
		}
		requireUndisturbed(t, booted, "vault")
		turnOff(t, booted)
	}
}

// awaitReport waits for a report of the node that satisfies a condition.
func awaitReport(t *testing.T, n *imagelab.Node, wanted func(*report.Document) bool) (document *report.Document) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), bootTimeout)
	defer cancel()
	if err := n.Poll(ctx, 5*time.Second, func(ctx context.Context) (err error) {
		if document, _, err = n.Report(ctx); err == nil && !wanted(document) {
			err = fmt.Errorf("stage %s: %s", document.Stage, document.Blocking())
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return document
}
