// Package slotwritertest makes small images, and machines with two slots whose disks are files. veritysetup makes the
// hash trees, and fdisk the partition tables.
package slotwritertest

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/node/slotwriter"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Key returns the key that signs the images, and that the machines trust.
func Key() ed25519.PrivateKey { return ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)) }

// Image is the content of an image, and what its statement and its manifest say. A test may change all of it.
type Image struct {
	slotstate.Image
	Kernel, Tree, Root []byte // the kernel begins with the root hash
	Signer             ed25519.PrivateKey
	Predicate          map[string]any
	Parameters         map[string]string // in the predicate
	Measured           map[string]string // the kernel in the measurements
	Manifest           map[string]any

	t testing.TB
}

func run(t testing.TB, input, program string, arguments ...string) string {
	t.Helper()
	command := exec.Command(program, arguments...)
	command.Stdin = strings.NewReader(input)
	out, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", program, err, out)
	}
	return string(out)
}

func random(size int) []byte {
	content := make([]byte, size)
	rand.Read(content)
	return content
}

// parameters returns the defaults of the parameters that an upgrade must keep.
func parameters() map[string]string {
	return map[string]string{"api_port": "8200", "cluster_port": "8201", "operator_port": "9811"}
}

// NewImage returns an image whose root has size random bytes.
func NewImage(t testing.TB, version string, size int) *Image {
	i := &Image{Root: random(size), Signer: Key(), t: t}
	root, tree := filepath.Join(t.TempDir(), "root"), filepath.Join(t.TempDir(), "tree")
	must.NoError(t, os.WriteFile(root, i.Root, 0o600))
	_, hash, _ := strings.Cut(run(t, "", "/sbin/veritysetup", "format", root, tree), "Root hash:")
	i.Image = slotstate.Image{Name: "node", Version: version, RootHash: strings.Fields(hash)[0]}
	var err error
	i.Tree, err = os.ReadFile(tree)
	must.NoError(t, err)
	i.Kernel = append([]byte(i.RootHash), random(size/8)...)
	i.Measured = map[string]string{"name": "disk", "sha256": digest.Bytes(i.Kernel)}
	i.Parameters = parameters()
	i.Predicate = map[string]any{"name": i.Name, "version": version, "root_hash": i.RootHash, "profile": "vault/vm",
		"parameters": i.Parameters, "measurements": map[string]any{"kernels": []any{i.Measured}}, "of_a_later_release": true}
	i.Manifest = map[string]any{"architecture": "amd64", "feature_level": feature.Current, "slots": map[string]string{"server_release": "1.21.1"}}
	return i
}

// Parts returns the image as it is sent, with a new statement.
func (i *Image) Parts() slotwriter.Parts {
	encode := func(value map[string]any) []byte {
		content, err := json.Marshal(value)
		must.NoError(i.t, err)
		return content
	}
	const kind = "application/vnd.in-toto+json"
	manifest := encode(i.Manifest)
	payload := encode(map[string]any{"predicateType": "https://github.com/strongroom/strongroom/attestation/image/v1",
		"predicate": i.Predicate, "subject": []any{map[string]any{"name": "manifest.json",
			"digest": map[string]string{"sha256": digest.Bytes(manifest)}}}})
	made, err := signature.Sign(i.Signer, kind, payload)
	must.NoError(i.t, err)
	statement := encode(map[string]any{"payloadType": kind, "payload": payload, "signatures": []any{map[string]any{"sig": made}}})
	return slotwriter.Parts{Image: i.Image, Statement: statement, Manifest: manifest, Kernel: section(i.Kernel),
		Tree: section(i.Tree), Root: section(i.Root)}
}

func section(content []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content)))
}
