package validate_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/feature"
)

func TestOldestImageRefusesWhatCameLater(t *testing.T) {
	current := defaultImage(t)
	oldest := current
	oldest.Level = feature.Oldest
	backups := plain + "snapshot {\nkeep_audit_for = \"90d\"\nrecipients = [\"" + ageKey + "\"]\nsink \"s3\" {\nbucket = \"backup\"\nregion = \"eu-west-1\"\n}\n}\n"
	const laterKey = "node.hcl:6: the image was baked by a release that does not know the key snapshot.keep_audit_for"
	for content, want := range map[string]string{
		backups:                            laterKey,
		backups + `server { "ui" = true }`: laterKey,
		backups + "# caf\xe9\n":            laterKey,
		strings.Replace(backups, "api_addr ", "api_addr\u00a0", 1): laterKey,

		plain + `retire "aws" { hook = "retire" }`:                                        "the default of retire.aws.group",
		plain + `retire "aws" { group = "vault" }`:                                        "the default of retire.aws.hook",
		plain + "group \"aws\" {\nregion = \"eu-west-1\"\nsubnets = [\"10.1.2.0/24\"]\n}": "the group block",
	} {
		if got := mistakes(t, content, current); got != "" {
			t.Errorf("%s: got %q", content, got)
		}
		if got := mistakes(t, content, oldest); !strings.Contains(got, want) || !strings.Contains(got, "bake the image again") {
			t.Errorf("%s: got %q, want %q", content, got, want)
		}
	}
	if got := mistakes(t, strings.Replace(backups, "keep_audit_for", "keep_for", 1), oldest); got != "" {
		t.Errorf("a file without additions: got %q", got)
	}
}
