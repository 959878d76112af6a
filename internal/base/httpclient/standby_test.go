package httpclient_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/httpclient"
)

// Java's clients accept any path, but return a redirect as the result if its host or its port is invalid.
func TestOnlyThePathOfRetryLocationIsInvalid(t *testing.T) {
	//lint:ignore SA1007 The location is invalid on purpose.
	if _, err := url.Parse(httpclient.RetryLocation); err == nil {
		t.Error("Vault's Go client would follow the location")
	}
	origin, err := url.Parse(httpclient.RetryLocation[:strings.LastIndex(httpclient.RetryLocation, "/")])
	if err != nil || origin.Scheme != "https" || !strings.HasSuffix(origin.Hostname(), ".invalid") {
		t.Errorf("got %v, %v, want a valid URL of a host that cannot exist", origin, err)
	}
}
