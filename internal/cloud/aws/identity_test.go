package aws

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
)

const roles = "/latest/meta-data/iam/security-credentials/"

func TestCredentialsAreRenewedEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		keys := func(id string, valid time.Duration) cloudtest.Response {
			expires := time.Now().Add(valid).UTC().Format(time.RFC3339)
			return cloudtest.OK(`{"Code":"Success","AccessKeyId":"` + id + `","SecretAccessKey":"secret","Token":"session","Expiration":"` + expires + `"}`)
		}
		metadata := cloudtest.NewScript(t, Name, map[string][]cloudtest.Response{
			roles:           {{Status: 503}, cloudtest.OK("vault")},
			roles + "vault": {keys("first", time.Hour), keys("second", 6*time.Hour)},
		})
		provider := credentials(metadata)
		for _, c := range []struct {
			after time.Duration
			want  string
		}{{0, "first"}, {30 * time.Minute, "first"}, {26 * time.Minute, "second"}} {
			time.Sleep(c.after)
			got, err := provider.Retrieve(t.Context())
			if err != nil || got.AccessKeyID != c.want || got.SecretAccessKey != "secret" || got.SessionToken != "session" {
				t.Errorf("key %q, %v, want %s", got.AccessKeyID, err, c.want)
			}
		}
	})
}

func TestCredentialsWithoutRole(t *testing.T) {
	metadata := cloudtest.NewScript(t, Name, map[string][]cloudtest.Response{roles: {{Status: 404}}})
	_, err := credentials(metadata).Retrieve(t.Context())
	if err == nil || !strings.Contains(hints.Render(err), "hint: attach an instance profile") || metadata.Requests != 1 {
		t.Errorf("%v after %d requests", err, metadata.Requests)
	}
}

// A response without the requested value is an error.
func FuzzCredentials(f *testing.F) {
	for _, seed := range []string{
		`{"Code":"Success","AccessKeyId":"a","SecretAccessKey":"s"}`, `{"instanceId":"i-1","region":"eu-central-1"}`,
		`{`, `[]`, "a\nb",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, body string) {
		metadata := cloudtest.Always(body)
		if own, err := thisInstance(t.Context(), metadata); err == nil && own.Region == "" {
			t.Error("no region")
		}
		_, _ = credentials(metadata).Retrieve(t.Context())
	})
}
