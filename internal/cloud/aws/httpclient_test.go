package aws

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// earlyResponder answers before it has seen the end of the request's body.
type earlyResponder struct{ body io.Reader }

func (e *earlyResponder) RoundTrip(request *http.Request) (*http.Response, error) {
	e.body = request.Body
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader("{}"))}, nil
}

func TestRequestBodyEndsWithoutErrorAfterTheResponse(t *testing.T) {
	transport := &earlyResponder{}
	api := secretsmanager.New(secretsmanager.Options{Region: "eu-central-1", HTTPClient: sdkClient{&http.Client{Transport: transport}}})
	_, err := api.GetSecretValue(t.Context(), &secretsmanager.GetSecretValueInput{SecretId: new("name")})
	must.NoError(t, err)

	_, err = io.Copy(io.Discard, transport.body)
	must.NoError(t, err)
}
