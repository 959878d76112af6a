package slotwriter_test

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/eventlog/eventlogtest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/slotstate"
	"github.com/strongroom/strongroom/internal/node/binding"
	"github.com/strongroom/strongroom/internal/node/slotwriter"
	"github.com/strongroom/strongroom/internal/node/slotwriter/slotwritertest"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

type (
	machine = slotwritertest.Machine
	baked   = slotwritertest.Image
)

const small = 256 << 10

func TestNodeRefusesUnsuitableImagesAndChangesNothing(t *testing.T) {
	const variables = "/sys/firmware/efi/efivars/"
	_, stranger, _ := ed25519.GenerateKey(nil)
	policy := &must.Get(rsa.GenerateKey(rand.Reader, 2048)).PublicKey
	secureBoot := func(m *machine, i *baked, certificate string) {
		m.Put(variables+"SecureBoot-8be4df61-93ca-11d2-aa0d-00e098032b8c", "\x06\x00\x00\x00\x01")
		m.Put(slotstate.CertificatePath, "aa\n")
		i.Measured["certificate"] = certificate
	}
	encrypted := func(m *machine, i *baked, key string) {
		m.Profile.Parameters["data_encryption"] = "tpm"
		m.Put("/run/systemd/tpm2-pcr-public-key.pem", string(must.Get(signature.PublicPEM(policy)))+"\x00")
		i.Parameters["data_encryption"], i.Measured["policy_key"] = "tpm", key
	}
	renewed := eventlogtest.Certificate("renewed", 1)
	enrolled := func(m *machine, i *baked) {
		secureBoot(m, i, digest.Bytes(renewed))
		m.Put(variables+"db-d719b2cb-3d3a-4596-a3bc-dad00e67656f", "0 header"+string(renewed)+"0")
	}
	announced := func(m *machine, i *baked, authenticode string) {
		enrolled(m, i)
		encrypted(m, i, digest.Bytes(x509.MarshalPKCS1PublicKey(policy)))
		i.Measured["authenticode"] = "cc"
		m.Put(binding.StatusPath, fmt.Sprintf(`{"announced": {"next_kernel": {"authenticode": %q, "certificate": %q}}}`,
			authenticode, digest.Bytes(renewed)))
	}
	first := slotwritertest.NewImage(t, "1.9.0", small)
	for name, tt := range map[string]struct {
		change func(*machine, *baked)
		want   string            // empty: it is accepted
		insist slotwriter.Insist // that overrides the refusal
	}{
		"a rebuild of the same version": {change: func(_ *machine, i *baked) { i.Predicate["version"] = "1.9.0" }},
		"an unknown key":                {change: func(_ *machine, i *baked) { i.Signer = stranger }, want: "not signed with a key"},
		"the key of the running image": {change: func(m *machine, i *baked) {
			i.Signer = stranger
			m.Put(baseline.KeyPath, string(must.Get(signature.PublicPEM(stranger.Public()))))
			m.Put(slotstate.KeysPath, "# none\n")
		}},
		"an expired statement": {want: "expired at 2020", change: func(_ *machine, i *baked) {
			i.Predicate["valid_until"] = time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
		}},
		"an older version": {change: func(_ *machine, i *baked) { i.Predicate["version"] = "1.8.12" },
			want: "1.8.12 is older than the running 1.9.0", insist: slotwriter.Insist{Older: true}},
		"an older version with a v": {change: func(_ *machine, i *baked) { i.Predicate["version"] = "v1.8.0" },
			want: "v1.8.0 is older", insist: slotwriter.Insist{Older: true}},
		"a newer version with a v": {change: func(_ *machine, i *baked) { i.Predicate["version"] = "v1.10.0" }},
		"a version of another form": {change: func(_ *machine, i *baked) { i.Predicate["version"] = "dev" },
			want: "cannot be compared", insist: slotwriter.Insist{Older: true}},
		"another name": {change: func(_ *machine, i *baked) { i.Predicate["name"] = "other" },
			want: "may be older", insist: slotwriter.Insist{Older: true}},
		"an older server": {want: "1.20.4 is older than 1.21.1", insist: slotwriter.Insist{OlderServer: true},
			change: func(_ *machine, i *baked) { i.Manifest["slots"] = map[string]string{"server_release": "1.20.4"} }},
		"an image that has failed": {want: "failed on this node before: the gate is closed by swap-off",
			insist: slotwriter.Insist{Retry: true}, change: func(m *machine, i *baked) {
				must.NoError(t, m.Stage(t.Context(), i.Parts(), slotwriter.Insist{}))
				must.NoError(t, m.Node.Arm(i.RootHash, false))
				m.Boot(false, i)
				m.Boot(true, first)
			}},
		"a node that is on trial": {want: "still on trial", change: func(m *machine, _ *baked) {
			trial := slotwritertest.NewImage(t, "1.9.1", small)
			must.NoError(t, m.Stage(t.Context(), trial.Parts(), slotwriter.Insist{}))
			must.NoError(t, m.Node.Arm(trial.RootHash, false))
			m.Boot(false, trial)
		}},
		"the running image":    {change: func(_ *machine, i *baked) { *i = *first }, want: "already runs"},
		"a root too large":     {change: func(_ *machine, i *baked) { i.Root = make([]byte, 1<<20+1) }, want: "does not fit"},
		"a tree too large":     {change: func(_ *machine, i *baked) { i.Tree = make([]byte, 1<<20+1) }, want: "does not fit"},
		"a root that fills it": {change: func(_ *machine, i *baked) { *i = *slotwritertest.NewImage(t, "2", 1<<20) }},
		"another architecture": {change: func(_ *machine, i *baked) { i.Manifest["architecture"] = "arm64" }, want: "is for arm64"},
		"another port":         {change: func(_ *machine, i *baked) { i.Parameters["api_port"] = "443" }, want: "api_port is 443"},
		"another server":       {change: func(_ *machine, i *baked) { i.Predicate["profile"] = "openbao/vm" }, want: "is openbao"},
		"an image for containers": {change: func(_ *machine, i *baked) { i.Predicate["profile"] = "vault/container" },
			want: "is for the platform container"},
		"an invalid root hash": {change: func(_ *machine, i *baked) { i.Predicate["root_hash"] = "../x" }, want: "no root hash"},
		"an image with one slot": {change: func(_ *machine, i *baked) { delete(i.Manifest, "slots") },
			want: "baked with one slot"},
		"a node with one slot": {want: "node has one slot",
			change: func(m *machine, _ *baked) { must.NoError(t, os.Remove(m.Node.Root+slotstate.ServerPath)) }},
		"a disk without an idle slot": {change: func(m *machine, _ *baked) { m.Fdisk("d\n4\nw\n") }, want: "and an idle one"},
		"a disk of another image": {want: "the running slot",
			change: func(m *machine, _ *baked) { m.Put("/proc/cmdline", "roothash="+strings.Repeat("0", 64)) }},
		"Secure Boot, signed alike":     {change: func(m *machine, i *baked) { secureBoot(m, i, "aa") }},
		"Secure Boot, unsigned":         {change: func(m *machine, i *baked) { secureBoot(m, i, "") }, want: "kernel is not signed"},
		"Secure Boot, signed otherwise": {change: func(m *machine, i *baked) { secureBoot(m, i, "bb") }, want: "another Secure Boot"},
		"Secure Boot in an unknown state": {want: "kernel is not signed",
			change: func(m *machine, _ *baked) { must.NoError(t, os.MkdirAll(m.Node.Root+variables, 0o755)) }},
		"a new certificate in db":      {change: enrolled},
		"a new certificate, announced": {change: func(m *machine, i *baked) { announced(m, i, "cc") }},
		"a new certificate, announced for another image": {want: "nobody has announced",
			change: func(m *machine, i *baked) { announced(m, i, "dd") }},
		"a new certificate in dbx": {want: "dbx forbids it", change: func(m *machine, i *baked) {
			enrolled(m, i)
			m.Put(variables+"dbx-d719b2cb-3d3a-4596-a3bc-dad00e67656f", string(renewed))
		}},
		"Secure Boot, forbidden": {want: "dbx forbids", change: func(m *machine, i *baked) {
			secureBoot(m, i, "aa")
			i.Measured["authenticode"] = i.RootHash
			m.Put(variables+"dbx-d719b2cb-3d3a-4596-a3bc-dad00e67656f", "header"+string(must.Get(hex.DecodeString(i.RootHash))))
		}},
		"a release that states no level": {want: "before 0.6.0", change: func(_ *machine, i *baked) { delete(i.Manifest, "feature_level") }},
		"the oldest release":             {change: func(_ *machine, i *baked) { i.Manifest["feature_level"] = feature.Oldest }},
		"the same policy key":            {change: func(m *machine, i *baked) { encrypted(m, i, digest.Bytes(x509.MarshalPKCS1PublicKey(policy))) }},
		"another policy key":             {change: func(m *machine, i *baked) { encrypted(m, i, "cc") }, want: "TPM would not unlock"},
		"no encryption": {want: "data_encryption is none, and this node's is tpm",
			change: func(m *machine, _ *baked) { m.Profile.Parameters["data_encryption"] = "tpm" }},
	} {
		t.Run(name, func(t *testing.T) {
			m, image := slotwritertest.NewMachine(t, first, 512, 1), slotwritertest.NewImage(t, "1.10.0", small)
			tt.change(m, image)
			disk, state := must.Get(os.ReadFile(m.Disk)), must.Get(os.ReadFile(m.Node.Root+slotstate.Path))
			others := slotwriter.Insist{Older: !tt.insist.Older, OlderServer: !tt.insist.OlderServer, Retry: !tt.insist.Retry}
			if tt.want != "" {
				if err := m.Stage(t.Context(), image.Parts(), others); err == nil || !strings.Contains(hints.Render(err), tt.want) {
					t.Fatalf("got %v, want %q", err, tt.want)
				}
				if !bytes.Equal(disk, must.Get(os.ReadFile(m.Disk))) || !bytes.Equal(state, must.Get(os.ReadFile(m.Node.Root+slotstate.Path))) {
					t.Error("the refusal has changed the node")
				}
			}
			if tt.want == "" || tt.insist != (slotwriter.Insist{}) {
				must.NoError(t, m.Stage(t.Context(), image.Parts(), tt.insist))
				must.NoError(t, m.Node.Arm(image.RootHash, tt.insist.OlderServer))
				m.Boot(true, image)
			}
		})
	}
}

func readOffer(statement, manifest []byte) (*slotwriter.Offer, error) {
	sizes := slotwriter.Sizes{Statement: int64(len(statement)), Manifest: int64(len(manifest)), Kernel: 1, Tree: 1, Root: 1}
	return slotwriter.ReadOffer(bytes.NewReader(append(bytes.Clone(statement), manifest...)), sizes, []crypto.PublicKey{slotwritertest.Key().Public()})
}

func FuzzReadOffer(f *testing.F) {
	good := slotwritertest.NewImage(f, "1", small).Parts()
	f.Add(good.Statement, good.Manifest)
	f.Add(good.Statement, append(bytes.Clone(good.Manifest), ' '))
	f.Add(bytes.Replace(good.Statement, []byte(`"sig":"`), []byte(`"sig":"AAAA`), 1), good.Manifest)
	f.Add(make([]byte, 10), []byte{})
	f.Fuzz(func(t *testing.T, statement, manifest []byte) {
		offer, err := readOffer(statement, manifest)
		if err == nil && (offer.Name != good.Name || !bytes.Contains(manifest, []byte("slots")) || len(manifest) != len(good.Manifest)) {
			t.Errorf("accepted %v with the manifest %q", offer.Image, manifest)
		}
	})
}

func BenchmarkReadOffer(b *testing.B) {
	benchtest.Growth(b, "verify the statement of an upgrade with %d parameters", 200, func(b *testing.B, size int) func() {
		image := slotwritertest.NewImage(b, "1", small)
		for i := range size {
			image.Parameters[fmt.Sprint("parameter_", i)] = "value"
		}
		parts := image.Parts()
		return func() { must.Get(readOffer(parts.Statement, parts.Manifest)) }
	})
}
