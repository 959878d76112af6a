package validate_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestEarlierImageDoesNotTrustItsConfigServerForReferences(t *testing.T) {
	image := defaultImage(t)
	image.Parameters = maps.Clone(image.Parameters)
	image.Parameters["node_config_ca"] = string(certtest.NewCA(t, certtest.Today()).PEM)
	for level, want := range map[feature.Level]bool{feature.Oldest: true, feature.Current: false} {
		image.Level = level
		r := must.Get(validate.Check("node.hcl", []byte(plain+`tls { ca = "https://10.0.1.2/ca.pem" }`), image))
		if strings.Contains(fmt.Sprint(r.Notices), "not for references") != want {
			t.Errorf("level %d has the notices %v", level, r.Notices)
		}
	}
}
