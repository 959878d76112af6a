//go:build boot && slow

package boot

import (
	"bytes"
	"fmt"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// addedSpace is what the tests add to a disk between two boots.
const addedSpace = 2 << 30

// emptyDisk has the serial number by which the images of these tests select a disk.
func emptyDisk(t *testing.T) *qemu.Disk {
	t.Helper()
	return must.Get(qemu.NewEmptyDisk(t.Context(), t.TempDir(), "data", 5<<30))
}

// filesystemSizes returns the bytes of each partition's file system, as the agent reads them in its sandbox.
func filesystemSizes(t *testing.T, node *imagelab.Node) map[string]float64 {
	t.Helper()
	metrics, err := node.Metrics(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(metrics))
	if err != nil {
		t.Fatal(err)
	}
	sizes := map[string]float64{}
	for _, m := range families["hostcheck_filesystem_size_bytes"].GetMetric() {
		sizes[m.GetLabel()[0].GetValue()] = m.GetGauge().GetValue()
	}
	if len(sizes) != 3 || families["hostcheck_database_size_bytes"] == nil {
		t.Fatalf("the metrics lack a partition or the database:\n%s", metrics)
	}
	return sizes
}

// enlarge adds space to the disk of a machine that is off.
func enlarge(t *testing.T, disk *qemu.Disk) {
	t.Helper()
	output(t, "qemu-img", "resize", "-q", disk.Path, fmt.Sprintf("+%d", int64(addedSpace)))
}

// requireDataGrown requires that the added space is in the file system of the data, except for the tables of ext4, and in no other.
func requireDataGrown(t *testing.T, node *imagelab.Node, before map[string]float64) {
	t.Helper()
	after := filesystemSizes(t, node)
	t.Logf("the data file system had %.0f MiB, and has %.0f MiB", before["data"]/(1<<20), after["data"]/(1<<20))
	if after["data"]-before["data"] < 0.9*addedSpace || after["audit"] != before["audit"] || after["var"] != before["var"] {
		t.Errorf("the disk has %d bytes more; the file systems had %v, and have %v", int64(addedSpace), before, after)
	}
}

// filesOf copies the files of a partition of a raw disk to a directory.
func filesOf(t *testing.T, disk, label string) string {
	t.Helper()
	dir := t.TempDir()
	output(t, "debugfs", "-R", "rdump / "+dir, fmt.Sprintf("%s?offset=%d", disk, partition(t, disk, label)))
	return dir
}

// cut copies one partition of a raw disk with blocks of 512 bytes to a sparse file.
func cut(t *testing.T, disk, label string) string {
	t.Helper()
	extent := regexp.MustCompile(`start=\s*(\d+), size=\s*(\d+),.*name="` + label + `"`).FindSubmatch(output(t, "sfdisk", "--dump", disk))
	if extent == nil {
		t.Fatalf("%s has no partition %s", disk, label)
	}
	path := filepath.Join(t.TempDir(), label)
	output(t, "dd", "if="+disk, "of="+path, "bs=1M", "iflag=skip_bytes,count_bytes", "conv=sparse", "status=none",
		fmt.Sprintf("skip=%sx512", extent[1]), fmt.Sprintf("count=%sx512", extent[2]))
	return path
}
