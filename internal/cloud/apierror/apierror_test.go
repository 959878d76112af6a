package apierror

import (
	"net/http"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
)

func TestExpiredCredentialsAreNoLastingDenial(t *testing.T) {
	for response, want := range map[Response]bool{
		{Status: http.StatusUnauthorized}:             false,
		{Status: http.StatusForbidden}:                true,
		{Status: http.StatusBadRequest, Denied: true}: true,
	} {
		err := response.Describe("check the role", "")
		if IsDenied(err) != want || !strings.Contains(hints.Render(err), "check the role") {
			t.Errorf("%+v: denied is %v: %v", response, !want, err)
		}
	}
}
