package gcp

import (
	"testing"

	"github.com/strongroom/strongroom/internal/platform/scalinggroup/apitest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestDeletionAcceptsOnlyWhatIsGone(t *testing.T) {
	c := &client{project: "p", bucket: "b", transport: apitest.Expect(t, []apitest.Exchange{
		{Request: "DELETE https://compute.googleapis.com/compute/v1/projects/p/global/images/i "},
		{Request: "DELETE https://secretmanager.googleapis.com/v1/projects/p/secrets/b-tls ", Status: 404},
		{Request: "DELETE .*/secrets/b-tls ", Status: 403},
	})}
	must.NoError(t, c.DeleteImage(t.Context(), "projects/p/global/images/i"))
	secret := c.Secrets([]string{"alice"})[0]
	must.NoError(t, c.DeleteSecret(t.Context(), secret))
	if c.DeleteSecret(t.Context(), secret) == nil {
		t.Error("a refusal looks like a deletion")
	}
}
