package main

import (
	"errors"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/operate/attestation"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestAttestationPolicyAddsTheDirectoryToTheFlags(t *testing.T) {
	dir := clusterdir.Directory(t.TempDir())
	policy := func(arguments ...string) (attestation.Policy, error) {
		var f attestationFlags
		c := new(cobra.Command)
		f.register(c)
		must.NoError(t, c.ParseFlags(arguments))
		return f.policy(dir, make([]measure.Statement, 1))
	}
	if p := must.Get(policy()); len(p.CAs) != 0 || len(p.Images) != 1 {
		t.Errorf("an empty directory gives %+v", p)
	}
	ca := certtest.NewCA(t, certtest.Today()).PEM
	measurements := must.Get(os.ReadFile("../../internal/conventions/surface/testdata/data/measurements.json"))
	must.NoError(t, os.CopyFS(string(dir), fstest.MapFS{
		"other.pem": {Data: ca}, "keys/tpm-ca/vendor.pem": {Data: ca}, "measurements/1.json": {Data: measurements},
	}))
	p := must.Get(policy("--tpm-ca", dir.Path("other.pem"), "--waive", "authority"))
	if len(p.CAs) != 2 || len(p.Images) != 2 || len(p.Waived) != 1 {
		t.Errorf("got %+v", p)
	}
	if _, err := policy("--tpm-ca", dir.Path("absent")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a missing file gives %v", err)
	}
	var usage *usageError
	if _, err := policy("--waive", "all"); !errors.As(err, &usage) || !strings.Contains(err.Error(), "image, endorsement, authority") {
		t.Errorf("an unknown check gives %v", err)
	}
}
