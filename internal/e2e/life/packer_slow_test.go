//go:build slow

package life

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/base/keyfile"
	"github.com/strongroom/strongroom/internal/base/sign"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/netboot"
	"github.com/strongroom/strongroom/internal/image/secureboot"
	"github.com/strongroom/strongroom/internal/image/statement"
	"github.com/strongroom/strongroom/internal/node/install"
	"github.com/strongroom/strongroom/internal/node/slot"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/world"
)

// TestMain stands in for Packer if this program was started under that name.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) != "packer" {
		m.Run()
		return
	}
	for _, argument := range os.Args {
		if version, isBuild := strings.CutPrefix(argument, "image_version="); isBuild {
			bakeForContainers(version)
		}
	}
}

const (
	mebibyte  = 1 << 20
	espOffset = mebibyte
	imageSize = 6 * mebibyte // the table, the EFI system partition, and two slots
	diskSize  = 16 * mebibyte
)

// installer is the content of the installer's program.
type installer struct {
	CommandLine          string
	SeedKeys, SigningKey []byte // public, in PEM
	Certificate          []byte // for Secure Boot, in DER
}

// bakeForContainers writes a signed image with the real formats, whose root contains only its version. It runs in the
// directory of a cluster.
func bakeForContainers(version string) {
	ctx := context.Background()
	must.Do(keyfile.Start(nil))
	expected := must.Get(bake.Expected("."))
	expected.Parameters[baseline.DataEncryption] = "none" // A container has no partitions.
	delete(expected.Parameters, baseline.SelfUnseal)
	result := image.Result{Name: "strongroom-" + expected.Server.ID, Version: version, Architecture: runtime.GOARCH,
		FeatureLevel: feature.Current,
		Profile:      expected.Server.ID + "/" + control.Container, Parameters: expected.Parameters,
		Slots: &image.SlotsResult{ServerRelease: world.SlotServerRelease}}
	must.Do(os.RemoveAll(clusterdir.ImageDir))
	disk, kernel := makeDisk(&result)
	publish("disk.raw", disk)
	result.Files = []image.File{{Name: "disk.raw", Format: image.FormatRaw, Size: diskSize, SHA256: digest.Bytes(disk)}}
	result.Netboot = publishBundle(ctx, result, disk[:imageSize])

	publishJSON(image.ManifestName, struct {
		Schema string `json:"schema"`
		image.Result
	}{image.ManifestSchema, result})
	measured := measure.Kernel{Name: "disk", SHA256: digest.Bytes(kernel), PCR11: []measure.PhaseValue{measuredImage()},
		Certificate: sha256.Sum256(signerOf(".").Raw)}
	publishJSON(measure.FileName, measure.Statement{Schema: measure.Schema, Version: version, RootHash: result.RootHash,
		Kernels: []measure.Kernel{measured}})
	publish(statement.ReportName, nil)
	stated := must.Get(statement.Describe(ctx, clusterdir.ImageDir, statement.Facts{Baseline: digest.Bytes(nil), Time: time.Now()}))
	publish(statement.FileName, must.Get(statement.Sign(ctx, stated, must.Get(sign.OpenKey(clusterdir.SigningKey)))))
}

// measuredImage returns PCR 11 as package attesttest leaves it. All images for containers share that value.
func measuredImage() measure.PhaseValue {
	event := sha256.Sum256([]byte("image "))
	return measure.PhaseValue{SHA256: sha256.Sum256(append(make([]byte, sha256.Size), event[:]...))}
}

func signerOf(dir clusterdir.Directory) *x509.Certificate {
	return must.Get(secureboot.ParseCertificate(must.Get(os.ReadFile(dir.Path(clusterdir.SecureBootCertificate)))))
}

func publish(name string, content []byte) { write(filepath.Join(clusterdir.ImageDir, name), content) }

func publishJSON(name string, value any) { publish(name, must.Get(json.Marshal(value))) }

// makeDisk sets the root hash and the partitions of the result.
func makeDisk(result *image.Result) (disk, kernel []byte) {
	dir := must.Get(os.MkdirTemp("", "bake"))
	defer os.RemoveAll(dir)
	root := make([]byte, mebibyte)
	copy(root, result.Version)
	write(dir+"/root", root)
	run("", "/sbin/veritysetup", "format", "--salt", digest.Bytes(root), "--root-hash-file", dir+"/hash", dir+"/root", dir+"/tree")
	result.RootHash = string(must.Get(os.ReadFile(dir + "/hash")))

	kernel = world.Kernel(slotstate.Image{Name: result.Name, Version: result.Version, RootHash: result.RootHash})
	write(filepath.Join(dir, slot.Entries, slot.FirstEntry(result.RootHash)), kernel)
	run("", "/sbin/mkfs.vfat", "-C", dir+"/esp", "1024")
	run("", "mcopy", "-s", "-i", dir+"/esp", dir+"/EFI", "::")

	disk = make([]byte, diskSize)
	table := "label: gpt\n"
	add := func(label, kind, id string, content []byte) {
		p := image.Partition{Label: "strongroom-" + label, Type: kind, UUID: id, Size: mebibyte,
			Start: espOffset + int64(len(result.Partitions))*mebibyte}
		result.Partitions = append(result.Partitions, p)
		table += fmt.Sprintf("start=%d, size=%d, type=%s, uuid=%s, name=%s\n", p.Start/512, p.Size/512, kind, id, p.Label)
		copy(disk[p.Start:], content)
	}
	rootID, treeID := gpt.RootUUIDs(result.RootHash)
	add("esp", gpt.TypeESP, uuid.NewString(), must.Get(os.ReadFile(dir+"/esp")))
	add("verity", gpt.TypeRootVerity, treeID, must.Get(os.ReadFile(dir+"/tree")))
	add("root", gpt.TypeRoot, rootID, root)
	add("verity-b", gpt.TypeRootVerity, uuid.NewString(), nil)
	add("root-b", gpt.TypeRoot, uuid.NewString(), nil)
	write(dir+"/disk", disk)
	run(table, "/sbin/sfdisk", "--no-reread", "--no-tell-kernel", "--wipe-partitions=never", dir+"/disk")
	return must.Get(os.ReadFile(dir + "/disk")), kernel
}

func publishBundle(ctx context.Context, result image.Result, disk []byte) *netboot.Manifest {
	m := netboot.Manifest{RootHash: result.RootHash}
	add := func(role netboot.Role, content []byte) {
		sum := digest.Bytes(content)
		m.Files = append(m.Files, netboot.File{Role: role, Name: netboot.NameOf(role, sum), Size: int64(len(content)), SHA256: sum})
		publish("netboot/"+netboot.NameOf(role, sum), content)
	}
	add(netboot.Disk, disk)
	for _, role := range []netboot.Role{netboot.Kernel, netboot.Initrd, netboot.Root} {
		add(role, []byte(role))
	}
	order := install.Order{Image: install.Image{SHA256: digest.Bytes(disk), Size: imageSize, Disk: diskSize},
		URL: must.Get(install.ImageURL(must.Get(bake.InstallURL(".")), m.File(netboot.Disk).Name))}
	m.CommandLine = "roothash=" + result.RootHash + " " + order.Arguments()
	certificate := signerOf(".")
	publish("secure-boot/db.cer", certificate.Raw)
	add(netboot.UnifiedKernel, must.Get(json.Marshal(installer{CommandLine: m.CommandLine, Certificate: certificate.Raw,
		SeedKeys: []byte(result.Parameters["seed_keys"]), SigningKey: must.Get(os.ReadFile(clusterdir.SigningPublicKey))})))
	m = must.Get(netboot.Finish(ctx, clusterdir.ImageDir+"/netboot", m, nil))
	return &m
}
