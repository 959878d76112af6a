package metal

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"debug/elf"
	"encoding/pem"
	"errors"
	"io"
	"maps"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	packersdk "github.com/hashicorp/packer-plugin-sdk/packer"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/harden/answerfile"
	"github.com/strongroom/strongroom/internal/image/imagetest"
	"github.com/strongroom/strongroom/internal/plugin/packer"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func configureMetal(t *testing.T, changes map[string]any) (*PostProcessor, error) {
	t.Helper()
	raw := map[string]any{
		"image_version": "1.4.0", "vault": map[string]any{"binary": imagetest.Program(t, elf.EM_X86_64)}, "hostcheck": imagetest.Program(t, elf.EM_X86_64), "distribution": "debian/trixie", "profile": "vault/metal",
		"url": "https://srv.example/node", "disk": "/dev/disk/by-id/ata-DISK", "packer_build_name": "vault", "output_directory": filepath.Join(t.TempDir(), "out"),
	}
	maps.Copy(raw, changes)
	p := &PostProcessor{Catalogue: hardening.Load}
	return p, p.Configure(raw)
}

func TestMetalReportsEveryMistake(t *testing.T) {
	_, err := configureMetal(t, map[string]any{
		"image_version": "1 4", "url": "http://srv.example", "disk": "/dev/sda", "proxy": "x", "profile": "vault/toaster", "parameters": map[string]string{"colour": "red"},
		"network": map[string]any{"address": "x", "gateway": "y", "nameservers": []string{}}, "vault": map[string]any{"sha256": "zz"},
	})
	if err == nil {
		t.Fatal("accepted")
	}
	for _, attribute := range []string{"image_version", "url", "disk", "proxy", "profile", "parameters", "network.address", "network.gateway", "network.nameservers", "vault.binary", "vault.sha256"} {
		if !strings.Contains(hints.Render(err), attribute+": ") {
			t.Errorf("%s is not reported: %v", attribute, err)
		}
	}
	if _, err := configureMetal(t, map[string]any{"distribution": "debian/sid"}); err == nil || !strings.Contains(err.Error(), "debian/bookworm") {
		t.Errorf("an unknown distribution: %v", err)
	}
}

// Packer validates a template before it has the output of data sources.
func TestMetalAcceptsUnknownValues(t *testing.T) {
	network := map[string]any{"address": packer.Unknown, "gateway": "192.0.2.1", "nameservers": []string{packer.Unknown}}
	if _, err := configureMetal(t, map[string]any{"network": network}); err != nil {
		t.Error(err)
	}
}

func TestMetalNodeConfig(t *testing.T) {
	run := func(from string) (script, notices string, err error) {
		var said bytes.Buffer
		dir := t.TempDir()
		p := must.Get(configureMetal(t, map[string]any{"node_config": from, "output_directory": dir}))
		ui := &packersdk.BasicUi{Reader: strings.NewReader(""), Writer: io.Discard, ErrorWriter: &said}
		if _, _, _, err := p.PostProcess(t.Context(), ui, &packersdk.MockArtifact{}); err != nil {
			return "", "", err
		}
		return string(must.Get(os.ReadFile(filepath.Join(dir, answerfile.ScriptName)))), said.String(), nil
	}
	const url = "https://srv.example/prod.hcl"
	if script, notices, err := run(url); err != nil || !strings.Contains(notices, "trusts only public CAs") || !strings.Contains(script, url) {
		t.Errorf("with a URL: %v, %q\n%.1000s", err, notices, script)
	}
	if _, notices, err := run(""); err != nil || !strings.Contains(notices, "the machine gets no node.hcl") {
		t.Errorf("without node_config: %v, %q", err, notices)
	}
	if _, _, err := run("absent.hcl"); err == nil || !strings.Contains(err.Error(), "node_config: ") {
		t.Errorf("with a missing file: %v", err)
	}
}

// Comments in the CA file are no part of the answers.
func TestMetalCA(t *testing.T) {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	file := filepath.Join(t.TempDir(), "ca.pem")
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	if err := os.WriteFile(file, append([]byte("Let's Encrypt $(reboot)\r\n"), certificate...), 0o600); err != nil {
		t.Fatal(err)
	}
	ui := &packersdk.BasicUi{Reader: strings.NewReader(""), Writer: &bytes.Buffer{}, ErrorWriter: &bytes.Buffer{}}
	p, err := configureMetal(t, map[string]any{"ca": os.DevNull})
	if err != nil {
		t.Fatal(err)
	}
	if _, _, _, err := p.PostProcess(t.Context(), ui, &packersdk.MockArtifact{}); err == nil || !strings.Contains(err.Error(), "ca: /dev/null: no PEM certificate found") {
		t.Errorf("an empty file: %v", err)
	}
	if p, err = configureMetal(t, map[string]any{"ca": file}); err != nil {
		t.Fatal(err)
	}
	made, _, _, err := p.PostProcess(t.Context(), ui, &packersdk.MockArtifact{})
	if err != nil {
		t.Fatal(err)
	}
	answers, err := os.ReadFile(made.Files()[0])
	if err != nil || bytes.Contains(answers, []byte("reboot)")) || !bytes.Contains(answers, []byte("-----BEGIN CERTIFICATE-----")) {
		t.Errorf("%v: %s", err, answers)
	}
}

// What goes in stays, and what comes out is a directory that passes the strict checks, the same each time.
func TestMetalArtifact(t *testing.T) {
	for distribution, first := range map[string]string{"debian/trixie": "preseed.cfg", "ubuntu/noble": "user-data", "rhel/9": "ks.cfg", "rhel/10": "ks.cfg"} {
		changes := map[string]any{"distribution": distribution}
		if strings.HasPrefix(distribution, "rhel/") {
			changes["source"] = "https://mirror.example/9/BaseOS/x86_64/os"
		}
		p, err := configureMetal(t, changes)
		if err != nil {
			t.Fatal(err)
		}
		ui := &packersdk.BasicUi{Reader: strings.NewReader(""), Writer: &bytes.Buffer{}, ErrorWriter: &bytes.Buffer{}}
		source := &packersdk.MockArtifact{StateValues: map[string]any{"generated_data": map[any]any{"ImageVersion": "1.4.0"}}}
		made, keep, force, err := p.PostProcess(context.Background(), ui, source)
		if err != nil || !keep || !force {
			t.Fatalf("%s: %v, keep %v, force %v", distribution, err, keep, force)
		}
		if made.BuilderId() != ID || filepath.Base(made.Files()[0]) != first || !strings.HasPrefix(made.Id(), "sha256:") {
			t.Errorf("%s: %s %s %q", distribution, made.BuilderId(), made.Id(), made.Files())
		}
		names := map[string]bool{}
		for _, file := range made.Files() {
			if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() || names[filepath.Base(file)] {
				t.Errorf("%s: %v", file, err)
			}
			names[filepath.Base(file)] = true
		}
		answers, err := os.ReadFile(made.Files()[0])
		if err != nil {
			t.Fatal(err)
		}
		if err := answerfile.Check(first, answers); err != nil {
			t.Errorf("%s: %v", distribution, err)
		}
		if data, ok := made.State("generated_data").(map[string]any); !ok || data["ImageVersion"] != "1.4.0" {
			t.Errorf("%s: generated_data is %v", distribution, made.State("generated_data"))
		}
		again, _, _, err := p.PostProcess(context.Background(), ui, source)
		if err != nil || again.Id() != made.Id() {
			t.Errorf("%s: a second run gives %v, %v", distribution, again.Id(), err)
		}
		if err := made.Destroy(); err != nil {
			t.Error(err)
		}
		if _, err := os.Stat(filepath.Dir(made.Files()[0])); err == nil {
			t.Errorf("%s: the directory is left", distribution)
		}
	}
}

// With a key the baseline that is installed is signed by it.
func TestMetalSignsTheBaseline(t *testing.T) {
	public, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "key.pem")
	if err := os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := configureMetal(t, map[string]any{"signing": map[string]any{"key": file}})
	if err != nil {
		t.Fatal(err)
	}
	ui := &packersdk.BasicUi{Reader: strings.NewReader(""), Writer: &bytes.Buffer{}, ErrorWriter: &bytes.Buffer{}}
	made, _, _, err := p.PostProcess(t.Context(), ui, &packersdk.MockArtifact{})
	if err != nil {
		t.Fatal(err)
	}
	archive, err := os.ReadFile(filepath.Join(filepath.Dir(made.Files()[0]), answerfile.OverlayName))
	if err != nil {
		t.Fatal(err)
	}
	files := map[string][]byte{}
	for r := tar.NewReader(bytes.NewReader(archive)); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		files["/"+strings.Trim(strings.TrimPrefix(h.Name, "./"), "/")] = content
	}
	want, err := signature.Fingerprint(public)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := baseline.VerifySignature(files[baseline.Path], files[baseline.SignaturePath], files[baseline.KeyPath]); err != nil || got != want {
		t.Errorf("the baseline is signed by %q (%v), want %s", got, err, want)
	}
}

// The component signs the baseline, and nothing that ends.
func TestRefusesSigning(t *testing.T) {
	for says, block := range map[string]map[string]any{
		"signing.key: is required":                                  {},
		"signing.valid_until: only the builder's statement expires": {"key": "key.pem", "valid_until": "2027-06-30T00:00:00Z"},
	} {
		if _, err := configureMetal(t, map[string]any{"signing": block}); err == nil || !strings.Contains(hints.Render(err), says) {
			t.Errorf("got %v, want %q", err, says)
		}
	}
}
