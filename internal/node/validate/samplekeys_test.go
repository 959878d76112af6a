package validate_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestOnlyAWorkstationRefusesAKeyFromAnExample(t *testing.T) {
	const sample = "age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr"
	const backups = "snapshot {\nrecipients = [\"" + ageKey + "\", \"" + sample + "\"]\nsink \"file\" {}\n}\n"
	founder := fmt.Sprintf(founderWithOneShare, `operator { clients = ["10.0.0.1"] }`, "")
	for place, content := range map[string]string{
		"snapshot: recipients":     plain + backups,
		"recovery: recipients":     plain + strings.ReplaceAll(recovery, ageKey, sample),
		`bootstrap: share "alice"`: strings.Replace(founder, ageKey, sample, 1),
		"bootstrap: provisioner":   strings.ReplaceAll(founder, ageKey, sample),
	} {
		image := defaultImage(t)
		if got := mistakes(t, content, image); !strings.Contains(got, place+": a key is from an example") {
			t.Errorf("%s: got %q", place, got)
		}
		config := must.Get(node.Parse("node.hcl", []byte(content), node.ImageOf(image.Server.ID, image.Parameters)))
		if err := image.Refuses(config, validate.EveryBoot); err != nil {
			t.Errorf("%s: a member would not boot: %v", place, err)
		}
	}
}
