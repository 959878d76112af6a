package apierror

import (
	"net/http"
	"strings"
	"testing"
)

func TestExpiredCredentialsAreNoLastingDenial(t *testing.T) {
	for response, want := range map[Response]bool{
		{Status: http.StatusUnauthorized}:             false,
		{Status: http.StatusForbidden}:                true,
		{Status: http.StatusBadRequest, Denied: true}: true,
	} {
		err := response.Describe("check the role", "")
		if IsDenied(err) != want || !strings.Contains(err.Error(), "check the role") {
			t.Errorf("%+v: denied is %v: %v", response, !want, err)
		}
	}
}
