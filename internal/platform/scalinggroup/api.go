package scalinggroup

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

// Call sends a request to a JSON API, because an SDK's client for each service would add megabytes to imagebuild. The input
// and the output may be nil. An error of the API wraps an [account.Refusal].
func Call(ctx context.Context, transport http.RoundTripper, method, address string, input, output any) error {
	var body bytes.Buffer
	if input != nil {
		if err := json.NewEncoder(&body).Encode(input); err != nil {
			return err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, address, &body)
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := transport.RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if err := readAnswer(response, output); err != nil {
		return fmt.Errorf("%s %s%s: %w", method, request.URL.Host, request.URL.Path, err)
	}
	return nil
}

func readAnswer(response *http.Response, output any) error {
	content, err := text.ReadAll(response.Body, MaxAnswer)
	switch {
	case err != nil:
		return err
	case response.StatusCode >= http.StatusMultipleChoices:
		var answer struct {
			Error struct{ Code, Message string }
		}
		_ = json.Unmarshal(content, &answer) // The status is enough.
		return &account.Refusal{Status: response.StatusCode, Code: answer.Error.Code, Message: answer.Error.Message}
	case output == nil:
		return nil
	}
	return json.Unmarshal(content, output)
}

// HasStatus reports whether an API has answered a [Call] with a status.
func HasStatus(err error, status int) bool {
	refusal, ok := errors.AsType[*account.Refusal](err)
	return ok && refusal.Status == status
}

// Unless drops the error for a status.
func Unless(status int, err error) error {
	if HasStatus(err, status) {
		return nil
	}
	return err
}
