//go:build boot

package boot

import (
	"fmt"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/boottime"
	"github.com/strongroom/strongroom/internal/agent/watch"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/image/measure"
	identity "github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// TestBoot boots the plain image with Secure Boot and a TPM, and lets its server work.
func TestBoot(t *testing.T) {
	t.Parallel()
	dir := plain(t)
	measurements := must.Get(os.ReadFile(filepath.Join(dir, measure.FileName)))
	config := qemu.Config{
		Disk: newDisk(t, filepath.Join(dir, "disk.raw")), UUID: qemu.NewUUID(),
		SecureBoot: enrolled(t, dir), TPM: must.Get(qemu.NewTPM(t.TempDir())),
		Credentials: []qemu.Credential{{Name: identity.CredentialMeasurements, Value: reference.NewSecret(measurements)}},
	}
	node := startConfigured(t, imagelab.NodeConfig{Config: config, Blocks: []string{"server {\n  ui = true\n}\n"}})
	document := verdictOf(t, node)
	requireImage(t, document, dir)

	t.Run("every must control passes", func(t *testing.T) { requireMustControls(t, document) })
	t.Run("the identity comes from the machine", func(t *testing.T) {
		if want := strings.ReplaceAll(config.UUID, "-", ""); document.Host.MachineID != want || document.Host.NodeID == "" {
			t.Errorf("the host is %+v, want a node id and the machine id %s", document.Host, want)
		}
	})
	t.Run("the PCRs are those that the bake has calculated", func(t *testing.T) { requireMeasured(t, document) })
	t.Run("its TPM vouches for it", func(t *testing.T) { requireAttested(t, node, dir) })
	t.Run("Vault is not initialised", func(t *testing.T) {
		status, body, err := node.Get(t.Context(), imagelab.PortAPI, "/v1/sys/health")
		if status != http.StatusNotImplemented {
			t.Errorf("health: status %d, %s, %v; want 501", status, body, err)
		}
	})
	t.Run("the UI answers", func(t *testing.T) { requireUI(t, node, true) })
	t.Run("the metrics name the baseline and the times of the boot", func(t *testing.T) {
		awaitMetrics(t, node, document.Baseline)
		boot, err := imagelab.BootTimes(must.Get(node.Metrics(t.Context())))
		must.NoError(t, err)
		waitedForVault := slices.ContainsFunc(boot.Waits, func(p boottime.Part) bool { return p.Name == "vault.service" })
		if len(boot.Phases) < 3 || !waitedForVault {
			t.Errorf("the boot has the phases %v and the waits %v", boot.Phases, boot.Waits)
		}
	})
	t.Run("its sandbox lets the agent hear all that announces a change", func(t *testing.T) {
		var series []string
		for _, source := range watch.Sources {
			if source != watch.Memory { // belongs to files
				series = append(series, fmt.Sprintf("hostcheck_listening{source=%q} 1\n", source))
			}
		}
		awaitMetrics(t, node, series...)
	})
	t.Run("only the ports of the baseline answer", func(t *testing.T) { requireOnlyOwnPorts(t, node) })
	t.Run("Vault and its plugin work in their sandbox", func(t *testing.T) {
		useExample(t, underLoad(t, node), bakedExample(t, document))
	})
	t.Run("the power button shuts down in order", func(t *testing.T) { powerOff(t, node) })
}

// requireMustControls allows other outcomes only for the controls that need a member of a cluster, or the tree of a bake.
func requireMustControls(t *testing.T, document *report.Document) {
	requireOutcome(t, document, control.Pass, "root-verity", "tenancy-plugins-known")
	passed := 0
	for _, c := range document.Controls {
		isOfTheBake := c.Outcome == control.NotApplicable && c.Stage == control.StageImage
		switch {
		case c.Severity != control.Must, c.Outcome == control.Pending, isOfTheBake:
		case c.Outcome == control.Pass:
			passed++
		default:
			t.Errorf("%s: %s: %+v", c.ID, c.Outcome, c.Observations)
		}
	}
	if passed < 100 {
		t.Errorf("only %d must controls pass", passed)
	}
}

func requireMeasured(t *testing.T, document *report.Document) {
	requireOutcome(t, document, control.Pass, "firmware-secure-boot-on", "firmware-tpm-present", "firmware-measurements-expected")
	checked := map[string]bool{}
	for _, o := range controlOf(t, document, "firmware-measurements-expected").Observations {
		checked[path.Base(o.Source)] = true
	}
	for _, register := range []string{"4", "7", "11"} {
		if !checked[register] {
			t.Errorf("PCR %s was not checked: %v", register, checked)
		}
	}
}

// requireUI checks whether the node serves the web UI. A build of Vault without the UI's files serves a page that says
// so, with the UI's headers, if and only if ui is true.
func requireUI(t *testing.T, node *imagelab.Node, on bool) {
	t.Helper()
	status, body, err := node.Get(t.Context(), imagelab.PortAPI, "/ui/")
	if err != nil {
		t.Fatal(err)
	}
	page := status == http.StatusOK && strings.Contains(strings.ToLower(string(body)), "<!doctype html>")
	if page != on || !on && status != http.StatusNotFound {
		t.Errorf("ui = %t, and /ui/ answers %d: %.200s", on, status, body)
	}
}

// requireOnlyOwnPorts scans the well-known ports, and those of usual daemons. Raft's port is closed to all but members.
func requireOnlyOwnPorts(t *testing.T, node *imagelab.Node) {
	t.Helper()
	scanned := []int{1883, 2049, 2222, 2375, 2376, 2379, 3000, 3306, 4646, 5000, 5353, 5355, 5432, 6000, 6379, 6443, 8000, 8080, 8086,
		8125, 8126, 8300, 8443, 8500, 8600, 9000, 9090, 9093, 9100, 9102, 9200, 9323, 10250, 11211, 19531, 19532, 27017,
		imagelab.PortAPI, imagelab.PortRaft, imagelab.PortTelemetry, node.Services.API, node.Services.Raft, node.Services.Telemetry}
	for port := 1; port <= 1024; port++ {
		scanned = append(scanned, port)
	}
	slices.Sort(scanned)
	ports, err := node.Scan(t.Context(), slices.Compact(scanned))
	must.NoError(t, err)
	if want := []int{node.Services.API, node.Services.Telemetry}; !slices.Equal(ports.Open, want) {
		t.Errorf("open ports %v, want %v", ports.Open, want)
	}
}
