package validate_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// founderWith returns a node.hcl with a number of shares, and with a line in place of its threshold.
func founderWith(shares int, line string) string {
	for i := range shares - 1 {
		line += fmt.Sprintf("\nshare \"holder-%d\" { age = %q }", i, must.Get(agekey.Generate()).Recipient())
	}
	founder := fmt.Sprintf(founderWithOneShare, `operator { clients = ["10.0.0.1"] }`, "")
	return strings.Replace(founder, "threshold = 1", line, 1)
}

func TestThresholdRequiresEveryHolderOnlyIfItIsStated(t *testing.T) {
	image := defaultImage(t)
	for _, c := range []struct {
		shares    int
		line      string
		threshold int // 0: the file is refused
		isFragile bool
	}{
		{1, "", 0, true}, {2, "", 0, true}, {3, "", 2, false}, {4, "", 3, false}, {5, "", 3, false},
		{2, "threshold = 2", 2, true}, {3, "threshold = 3", 3, true}, {5, "threshold = 2", 2, false},
	} {
		r := must.Get(validate.Check("node.hcl", []byte(founderWith(c.shares, c.line)), image))
		threshold, findings := 0, r.Mistakes
		if r.Valid {
			threshold, findings = r.Config.Bootstrap.Threshold, validate.Omissions(r.Config, image)
		}
		if threshold != c.threshold || strings.Contains(fmt.Sprint(findings), "one lost key could lose all data") != c.isFragile {
			t.Errorf("%+v: got the threshold %d and %v", c, threshold, findings)
		}
	}
}

func TestEarlierImageKnowsTheDefaultThresholdOnlyInAGroup(t *testing.T) {
	image := defaultImage(t)
	image.Level = feature.Oldest
	const group = "group \"aws\" {\nregion = \"eu-west-1\"\nsubnets = [\"10.1.2.0/24\"]\n}"
	if got := mistakes(t, founderWith(3, ""), image); !strings.Contains(got, "the default of bootstrap.threshold") {
		t.Errorf("without a group: got %q", got)
	}
	if got := mistakes(t, founderWith(3, "")+group, image); got != "" {
		t.Errorf("in a group: got %q", got)
	}
}
