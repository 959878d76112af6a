package gcpcheck

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"os"
	"strings"

	"golang.org/x/oauth2/google"
)

// login gets a token from Application Default Credentials, and returns whose it is.
func (c *checker) login(ctx context.Context) (string, error) {
	credentials, err := google.FindDefaultCredentials(ctx, "https://www.googleapis.com/auth/cloud-platform")
	if err != nil {
		return "", err
	}
	token, err := AccessToken(ctx, credentials)
	if err != nil {
		return "", err
	}
	c.s.Header.Set("Authorization", "Bearer "+token)
	var file struct {
		Email        string `json:"client_email"`
		QuotaProject string `json:"quota_project_id"`
	}
	_ = json.Unmarshal(credentials.JSON, &file) // a machine's own identity has no file
	if project := cmp.Or(os.Getenv("GOOGLE_CLOUD_QUOTA_PROJECT"), file.QuotaProject); project != "" {
		c.s.Header.Set("X-Goog-User-Project", project)
	}
	if file.Email != "" {
		return file.Email, nil
	}
	var owner struct{ Email string }
	_ = c.s.JSON(ctx, "https://oauth2.googleapis.com/tokeninfo?access_token="+url.QueryEscape(token), nil, &owner)
	return cmp.Or(owner.Email, "an identity whose token does not state its address"), nil
}

// AccessToken ends with the context, which the library ignores for the key of a service account.
func AccessToken(ctx context.Context, credentials *google.Credentials) (string, error) {
	tokens := make(chan string, 1)
	failures := make(chan error, 1)
	go func() {
		token, err := credentials.TokenSource.Token()
		if err != nil {
			failures <- err
			return
		}
		tokens <- token.AccessToken
	}()
	select {
	case token := <-tokens:
		return token, nil
	case err := <-failures:
		// The library quotes the output of a login program that it cannot parse, which may be the token itself.
		cause, _, _ := strings.Cut(err.Error(), "\nResponse: ")
		if strings.Contains(cause, "unable to parse") {
			return "", errors.New(cause)
		}
		return "", err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}
