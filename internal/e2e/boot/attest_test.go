//go:build boot

package boot

import (
	"bytes"
	"context"
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/attest"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/operate/appraise"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// requireAttested verifies the attestation of a running node against the measurements of its bake, and that manipulated ones fail.
func requireAttested(t *testing.T, node *imagelab.Node, imageDir string) {
	t.Helper()
	nonce := make(attest.Hex, 32)
	rand.Read(nonce)
	ask := func() (body []byte) {
		await(t, node, "an attestation", answerTimeout, func(ctx context.Context) (err error) { // A slow node answers 503 at first.
			body, err = node.Page(ctx, "/attest?nonce="+nonce.String())
			return err
		})
		return body
	}
	body := ask()
	parse := func() *attest.Document {
		d, err := attest.Parse(body)
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	statement := measurementsOf(imageDir)
	trusted := node.Config().SecureBoot
	hasOnlyTheBundle := trusted != nil && bytes.Equal(trusted.DB, enrolled(t, imageDir).DB)
	if !hasOnlyTheBundle {
		for i := range statement.Kernels {
			statement.Kernels[i].Firmware = nil // PCR 7 is expected of a firmware that has enrolled the bundle
		}
	}
	key, err := appraise.ParseKey([]byte(parse().Key.PEM))
	if err != nil {
		t.Fatal(err)
	}
	// failed returns the names of the failed checks.
	failed := func(d *attest.Document, change func(*appraise.Expectation)) string {
		want := appraise.Expectation{Nonce: nonce, Key: key, Measurements: &statement, PCRs: map[int]measure.Digest{}}
		change(&want)
		r, err := appraise.Verify(d, want)
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, c := range r.Checks {
			if !c.Pass {
				names = append(names, c.Name)
			}
		}
		if len(names) == 0 {
			t.Logf("kernel %q in phase %q; %q", r.Kernel, r.Phase, r.Notes)
		}
		return strings.Join(names, " ")
	}
	as := func(*appraise.Expectation) {}
	if got := failed(parse(), as); got != "" {
		var b bytes.Buffer
		if r, err := appraise.Verify(parse(), appraise.Expectation{Nonce: nonce, Key: key, Measurements: &statement}); err == nil {
			_ = appraise.WriteText(&b, r)
		}
		t.Errorf("failed: %q\n%s", got, b.String())
	}
	if got := failed(parse(), func(e *appraise.Expectation) { e.Nonce = bytes.Repeat([]byte{1}, 32) }); got != "nonce" {
		t.Errorf("with another nonce failed: %q", got)
	}
	if got := failed(parse(), func(e *appraise.Expectation) { e.PCRs[11] = measure.Digest{1} }); got != "pcr 11" {
		t.Errorf("with another PCR 11 failed: %q", got)
	}
	edited := parse()
	edited.Report = bytes.Replace(edited.Report, []byte(`"severity": "must"`), []byte(`"severity": "should"`), 1)
	if got := failed(edited, as); got != "report" {
		t.Errorf("with an edited report failed: %q", got)
	}
	if document := parse(); len(document.EventLog) == 0 {
		t.Error("the firmware's event log is missing")
	}
	// A second request gets a response too, with the same key.
	if again, err := attest.Parse(ask()); err != nil || again.Key.PEM != parse().Key.PEM {
		t.Errorf("the second response has another key; error %v", err)
	}
}

// measurementsOf reads the PCRs that the bake has calculated for the image in a directory.
func measurementsOf(dir string) measure.Statement {
	return must.Get(measure.Parse(must.Get(os.ReadFile(filepath.Join(dir, measure.FileName)))))
}
