package azure

import (
	"encoding/json"
	"errors"
	"net/http"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"

	"github.com/strongroom/strongroom/internal/cloud/apierror"
)

// describe returns the reason of an error of the SDK, or nil. The hints are those of [apierror.Response.Describe].
func describe(err error, denied, missing string) error {
	var response *azcore.ResponseError
	if !errors.As(err, &response) {
		return apierror.Unanswered(err)
	}
	r := apierror.Response{Status: response.StatusCode, Code: response.ErrorCode, Message: message(response.RawResponse)}
	return r.Describe(denied, missing)
}

func message(r *http.Response) string {
	var document struct {
		Error struct {
			Message string `json:"message"`
		} `json:"error"`
	}
	if r != nil {
		if body, err := runtime.Payload(r); err == nil {
			_ = json.Unmarshal(body, &document) // some have no body
		}
	}
	return document.Error.Message
}
