package azure

import (
	"testing"

	"github.com/strongroom/strongroom/internal/platform/scalinggroup/apitest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestDeletionAcceptsOnlyWhatIsGone(t *testing.T) {
	const request = `DELETE https://management.azure.com/versions/1\.0\.7\?api-version=.*Bearer manages`
	c := newClient(t, []apitest.Exchange{{Request: request, Status: 202}, {Request: request, Status: 404}, {Request: request, Status: 409}})
	for range 2 {
		must.NoError(t, c.DeleteImage(t.Context(), "/versions/1.0.7"))
	}
	if c.DeleteImage(t.Context(), "/versions/1.0.7") == nil {
		t.Error("a refusal looks like a deletion")
	}
}
