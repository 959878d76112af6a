package surface_test

import (
	"bytes"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/host/capture"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/lock"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/statement"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// A node keeps the baseline of its image while its hostcheck may be newer: it reads the baseline whole, finds the digest that was signed,
// and judges a recorded host as it did then.
func TestOldBaseline(t *testing.T) {
	text := surface.Data(t, "baseline.json")
	b, digest, err := baseline.DecodeBytes(text)
	if err != nil {
		t.Fatal(err)
	}
	again, err := b.JSON()
	if err != nil {
		t.Fatal(err)
	}
	surface.Whole(t, "baseline.json", json.RawMessage(again))
	if _, err := baseline.VerifySignature(text, surface.Data(t, "baseline.sig"), surface.Data(t, "key.pub")); err != nil {
		t.Error(err)
	}
	then, err := report.ReadJSON(bytes.NewReader(surface.Data(t, "report.json")))
	if err != nil {
		t.Fatal(err)
	}
	surface.Whole(t, "report.json", then)
	recording, err := capture.Replay(bytes.NewReader(surface.Data(t, "capture.json")))
	if err != nil {
		t.Fatal(err)
	}
	now := report.New(check.Run(t.Context(), b, digest, recording, control.StageBoot, check.Options{Now: func() time.Time { return then.Started }}), "")
	if now.Baseline != then.Baseline || now.Verdict != then.Verdict || !reflect.DeepEqual(now.Summary, then.Summary) {
		t.Errorf("baseline %s, verdict %s, %v; it was %s, %s, %v", now.Baseline, now.Verdict, now.Summary, then.Baseline, then.Verdict, then.Summary)
	}
}

func TestOldCapturesAndTheirBaselinesOpen(t *testing.T) {
	decoder := must.Get(zstd.NewReader(nil))
	defer decoder.Close()
	for _, sample := range []string{"f9090bda/capture.json.zst", "14af6f49/capture.json.zst", "cbeeee6f/capture.json.zst"} {
		recording := must.Get(capture.ReplayBytes(must.Get(decoder.DecodeAll(surface.Data(t, sample), nil))))
		text := must.Get(recording.ReadFile(baseline.Path))
		b, _, err := baseline.DecodeBytes(text)
		must.NoError(t, err)
		if !bytes.Equal(must.Get(b.JSON()), text) {
			t.Errorf("the baseline in %s is not read whole", sample)
		}
	}
}

// What lies beside an image, or in a project that bakes one.
func TestOldImage(t *testing.T) {
	locked, err := lock.Parse(surface.Data(t, "strongroom.lock"))
	if err != nil {
		t.Error(err)
	}
	surface.Whole(t, "strongroom.lock", locked)
	measured, err := measure.Parse(surface.Data(t, "measurements.json"))
	if err != nil {
		t.Error(err)
	}
	surface.Whole(t, "measurements.json", measured)
	var manifest struct {
		Schema string `json:"schema"`
		image.Result
	}
	if err := json.Unmarshal(surface.Data(t, "manifest.json"), &manifest); err != nil || manifest.Schema != image.ManifestSchema {
		t.Errorf("%v, schema %q", err, manifest.Schema)
	}
	surface.Whole(t, "manifest.json", manifest)
}

// The release f9090bda added members to these documents.
func TestOldDocumentsOfTheSecondRelease(t *testing.T) {
	locked, err := lock.Parse(surface.Data(t, "f9090bda/strongroom.lock"))
	if err != nil {
		t.Error(err)
	}
	surface.Whole(t, "f9090bda/strongroom.lock", locked)
	var manifest struct {
		Schema string `json:"schema"`
		image.Result
	}
	if err := json.Unmarshal(surface.Data(t, "f9090bda/manifest.json"), &manifest); err != nil {
		t.Error(err)
	}
	surface.Whole(t, "f9090bda/manifest.json", manifest)
	document, err := report.ReadJSON(bytes.NewReader(surface.Data(t, "f9090bda/report.json")))
	if err != nil {
		t.Fatal(err)
	}
	surface.Whole(t, "f9090bda/report.json", document)
}

// An image is known by its os-release: to the agent in it, and to whoever detects its distribution.
func TestOldOSRelease(t *testing.T) {
	text := string(surface.Data(t, "os-release"))
	b, digest, err := baseline.DecodeBytes(surface.Data(t, "baseline.json"))
	if err != nil {
		t.Fatal(err)
	}
	h := hosttest.New().File("/etc/os-release", text).File("/usr/lib/os-release", text)
	r := check.Run(t.Context(), b, digest, h, control.StageImage, check.Options{})
	if r.Identity.ImageID != "strongroom" || r.Identity.ImageVersion != "0.0.0-record" {
		t.Errorf("the image is %+v", r.Identity)
	}
	if i := slices.IndexFunc(r.Controls, func(c check.ControlResult) bool { return c.Control.ID == "image-identity-known" }); i < 0 || r.Controls[i].Outcome != control.Pass {
		t.Error("image-identity-known does not pass")
	}
	if d, err := distribution.Detect(text); err != nil || d.ID != "debian/trixie" {
		t.Errorf("distribution %q, %v", d.ID, err)
	}
}

func TestOldStatement(t *testing.T) {
	key, err := signature.ParsePublicKey(surface.Data(t, "key.pub"))
	if err != nil {
		t.Fatal(err)
	}
	e, err := statement.Parse(surface.Data(t, "statement.dsse.json"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := e.Verify(t.Context(), key); err != nil {
		t.Error(err)
	}
	if len(e.Statement.Subjects) != 1 || e.Statement.Subjects[0].Name != "disk.raw" || e.Statement.Subjects[0].Size != 4<<30 {
		t.Errorf("subjects %v", e.Statement.Subjects)
	}
	surface.Whole(t, "predicate.json", e.Statement.Predicate)
}

// Snapshots are restored years later.
func TestOldSnapshot(t *testing.T) {
	const archive = "prod-eu1.20261123T100000Z.0a1b2c3d.snap.age"
	m, err := snapshot.ParseManifest(surface.Data(t, "snapshot.json"), archive)
	if err != nil {
		t.Error(err)
	}
	surface.Whole(t, "snapshot.json", m)
	r, err := snapshot.ParseRehearsal(surface.Data(t, "snapshot.restored.json"), archive)
	if err != nil {
		t.Error(err)
	}
	surface.Whole(t, "snapshot.restored.json", r)
}

// Files that people have written: controls of a site, and waivers.
func TestOldSite(t *testing.T) {
	catalogue, err := hardening.Load()
	if err != nil {
		t.Fatal(err)
	}
	files, err := baseline.ReadFiles([]string{"site.yaml"}, func(name string) ([]byte, error) { return surface.Data(t, name), nil })
	if err != nil {
		t.Fatal(err)
	}
	if catalogue, err = catalogue.With(files...); err != nil {
		t.Fatal(err)
	}
	b, err := catalogue.Compile(control.Profile{Server: "vault", Platform: "vm", Layout: "sealed", Distribution: "debian/trixie"})
	if err != nil {
		t.Fatal(err)
	}
	c, ok := b.Find("acme-banner-shown")
	if !ok || c.Severity != control.Should || c.Stage != control.StageBoot || !strings.Contains(c.Title, "Vault") || len(c.Resources) != 1 {
		t.Errorf("the site's control is %+v", c)
	}
	waivers, err := baseline.ParseWaivers("waivers.yaml", surface.Data(t, "waivers.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	if err := b.Waive(waivers, func(control.Waiver) bool { return false }); err != nil || len(b.Waivers) != 1 || b.Waivers[0].Owner != "storage team" {
		t.Errorf("waivers %v: %v", b.Waivers, err)
	}
}
