package azure

import (
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"

	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
)

func apiError(status int, body string) error {
	request := &http.Request{Method: http.MethodGet, URL: &url.URL{Scheme: "https", Host: "management.azure.com"}}
	return runtime.NewResponseError(&http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(body)), Request: request, Header: http.Header{}})
}

func TestDescribe(t *testing.T) {
	d := cloudtest.Describer(describe)
	d.ExpectUnanswered(t)
	d.Expect(t, apiError(403, `{"error":{"code":"AuthorizationFailed","message":"The client\n does not"}}`),
		"HTTP status 403: AuthorizationFailed: The client does not\n  hint: grant it")
	d.Expect(t, apiError(404, `{"error":{"code":"ResourceNotFound"}}`),
		"HTTP status 404: ResourceNotFound\n  hint: create it")
	d.Expect(t, apiError(502, `<html>`),
		"HTTP status 502")
}

func FuzzDescribe(f *testing.F) {
	cloudtest.Describer(describe).Fuzz(f, func(body string) error { return apiError(400, body) })
}
