package gcp

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"strings"
	"time"

	"golang.org/x/oauth2"

	"github.com/strongroom/strongroom/internal/cloud"
)

const (
	accountPath = "/computeMetadata/v1/instance/service-accounts/default/"
	noAccount   = "attach a service account to the instance"
	renewEarly  = 4 * time.Minute // the metadata service renews a token five minutes before it expires
)

// credentials returns access tokens of the instance's service account, with the access scopes of the instance. They are
// cached until shortly before they expire.
func credentials(metadata cloud.Metadata) oauth2.TokenSource {
	return oauth2.ReuseTokenSourceWithExpiry(nil, accountTokens{metadata}, renewEarly)
}

type accountTokens struct{ metadata cloud.Metadata }

func (g accountTokens) Token() (*oauth2.Token, error) {
	// TokenSource has no context; reading a document ends by itself.
	content, err := entry(accountPath+"token", "a token of the instance's service account", noAccount).Read(context.Background(), g.metadata)
	if err != nil {
		return nil, err
	}
	var token oauth2.Token
	if json.Unmarshal(content, &token) != nil || token.AccessToken == "" || token.ExpiresIn <= 0 { // the error may quote the token
		return nil, errors.New("cannot get a token of the instance's service account: metadata service: invalid response")
	}
	token.Expiry = time.Now().Add(time.Duration(token.ExpiresIn) * time.Second)
	return &token, nil
}

// identityToken returns a JWT that proves to the audience which instance this is: its claims have the project, zone,
// name and id.
func identityToken(ctx context.Context, metadata cloud.Metadata, audience string) (string, error) {
	query := url.Values{"audience": {audience}, "format": {"full"}}
	content, err := entry(accountPath+"identity?"+query.Encode(), "the instance's identity token", noAccount).Read(ctx, metadata)
	return strings.TrimSpace(string(content)), err
}

// thisInstance returns the id of this instance and the id of its project.
func thisInstance(ctx context.Context, metadata cloud.Metadata) (id, project string, err error) {
	content, err := entry("/computeMetadata/v1/instance/id", "the instance id", "").Read(ctx, metadata)
	if err != nil {
		return "", "", err
	}
	id = strings.TrimSpace(string(content))
	content, err = entry("/computeMetadata/v1/project/project-id", "the project id", "").Read(ctx, metadata)
	return id, strings.TrimSpace(string(content)), err
}

// entry is a document of the metadata service that an instance needs.
func entry(path, what, hint string) cloud.Entry {
	return cloud.Entry{Service: metadataService, Path: path, What: what, Hint: hint}
}
