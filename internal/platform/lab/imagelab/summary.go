package imagelab

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"text/tabwriter"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/statement"
)

// Files in the output directory of a bake.
const (
	reportName  = "report.json"
	consoleName = "console.log"
)

// ProveImage calls Prove with the image in the output directory of a bake. It saves the node's report and console in
// [statement.ProofDir], and writes a summary to w. It sets the paths and ports of the options itself.
func ProveImage(ctx context.Context, dir string, o Options, w io.Writer) error {
	manifest, err := ReadManifest(filepath.Join(dir, image.ManifestName))
	if err != nil {
		return err
	}
	if o.Disk, err = DiskOf(dir); err != nil {
		return err
	}
	if o.Services, err = ServicesOf(manifest.Parameters); err != nil {
		return err
	}
	o.Architecture = manifest.Architecture
	results := statement.ProofDir(dir)
	if err := os.MkdirAll(results, 0o755); err != nil {
		return fmt.Errorf("create the directory for the report: %w", err)
	}
	o.Report = filepath.Join(results, reportName)
	o.ConsoleLog = filepath.Join(results, consoleName)
	if err := atomicfile.CheckWritable(o.Report); err != nil {
		return err
	}
	proof, err := Prove(ctx, o)
	if err == nil && proof.Report.Host.RootHash != manifest.RootHash {
		err = fmt.Errorf("root hash of the running node is %s, want %s of the manifest", proof.Report.Host.RootHash, manifest.RootHash)
	}
	baked, timingsErr := image.ReadTimings(dir)
	return errors.Join(err, timingsErr, WriteSummary(w, manifest, baked, proof))
}

// ReadManifest reads the manifest of an image that is to boot in QEMU.
func ReadManifest(path string) (*image.Result, error) {
	content, err := text.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, hints.With(fmt.Errorf("no image at %s", filepath.Dir(path)), "bake it with `packer build`, or name the output directory of a bake with --image")
	}
	if err != nil {
		return nil, fmt.Errorf("read the manifest: %w", err)
	}
	var manifest image.Result
	if err := json.Unmarshal(content, &manifest); err != nil {
		return nil, fmt.Errorf("read the manifest %s: %w", path, err)
	}
	if strings.HasSuffix(manifest.Profile, "/"+control.Container) {
		return nil, hints.With(fmt.Errorf("the image at %s is for containers, and does not boot in a virtual machine", filepath.Dir(path)),
			"start it with imagebuild up, or bake it for the platform vm")
	}
	return &manifest, nil
}

// DiskOf returns a disk that QEMU can boot from the output directory of a bake.
func DiskOf(dir string) (string, error) {
	for _, name := range []string{"disk.raw", "disk.qcow2", "disk.vmdk", "disk.vhd"} {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			return filepath.Join(dir, name), nil
		}
	}
	return "", hints.With(fmt.Errorf("no disk.raw, disk.qcow2, disk.vmdk or disk.vhd in %s", dir), "bake it with one of these formats")
}

// maxWaits is how many units are shown that the server waited for.
const maxWaits = 10

// WriteSummary writes a table of the artifacts with their digests, the node's verdict, and the duration of each step. The boot's phases are below,
// with the units that made the last one long.
func WriteSummary(w io.Writer, manifest *image.Result, baked []image.StepTime, proof *Proof) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	row := func(name, format string, args ...any) { fmt.Fprintf(table, name+"\t"+format+"\n", args...) }
	row("image", "%s %s, %s, kernel %s", manifest.Name, manifest.Version, manifest.Distribution, manifest.Kernel)
	if manifest.Profile != "" {
		row("profile", "%s", manifest.Profile)
	}
	for _, file := range manifest.Files {
		row(file.Name, "%s\tsha256:%s", size(file.Size), file.SHA256)
	}
	row("root hash", "%s", manifest.RootHash)
	if r := proof.Report; r != nil {
		row("baseline", "%s", r.Baseline)
		row("verdict", "%s at stage %s: %d of %d controls pass", r.Verdict, r.Stage, r.Summary[control.Pass.String()], len(r.Controls))
	} else {
		row("verdict", "none: no report from the node")
	}
	for _, step := range baked {
		row(step.Step, "%.2f s", step.Duration.Seconds())
	}
	for _, step := range proof.Steps {
		row(step.Name, "%.1f s", step.Duration.Seconds())
	}
	boot, err := BootTimes(proof.Metrics)
	if err != nil {
		return fmt.Errorf("read the node's metrics: %w", err)
	}
	for _, p := range boot.Phases {
		row("  "+p.Name, "%.1f s", p.Duration.Seconds())
	}
	for _, p := range boot.Waits[:min(len(boot.Waits), maxWaits)] {
		row("    "+p.Name, "%.1f s", p.Duration.Seconds())
	}
	return table.Flush()
}

func size(bytes int64) string {
	const mebibyte = 1 << 20
	if bytes < mebibyte {
		return fmt.Sprintf("%d B", bytes)
	}
	return fmt.Sprintf("%.1f MiB", float64(bytes)/mebibyte)
}
