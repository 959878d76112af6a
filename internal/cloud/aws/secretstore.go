package aws

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"regexp"
	"strings"
	"sync"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager/types"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/cloud"
)

func secretStore() *cloud.SecretStore {
	return &cloud.SecretStore{
		Block: cloud.Block{
			Label: "aws_secrets_manager",
			Host:  regionalHost("secretsmanager"),
			Keys: []cloud.Key{
				{Name: "name", Required: true},
				{Name: "region", Required: true},
				{Name: "endpoint", Kind: cloud.EndpointKey},
			},
			Check: func(o cloud.Options) []cloud.Problem {
				var p cloud.Problems
				p.Endpoint(o, "https://secretsmanager-fips.us-east-1.amazonaws.com")
				p.Names(o, names.IsPath, "name")
				p.Names(o, cloud.IsPlainName, "region")
				return p
			},
		},
		Place:  func(o cloud.Options) []string { return []string{o["region"], o["name"]} },
		Open:   openSecret,
		Owns:   func(text string) bool { return strings.HasPrefix(text, "arn:") && secretARN().MatchString(text) },
		HostOf: func(arn string) string { return serviceHost("secretsmanager", strings.Split(arn, ":")[3]) },
		Reader: secretReader,
	}
}

// secretARN is arn:PARTITION:secretsmanager:REGION:ACCOUNT:secret:NAME. It is compiled on first use.
var secretARN = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^arn:aws[a-z-]*:secretsmanager:[a-z0-9-]+:[0-9]{12}:secret:[A-Za-z0-9/_+=.@-]{1,512}$`)
})

func secretReader(instance cloud.Instance) cloud.SecretReader {
	keys := credentials(instance.Metadata)
	return func(ctx context.Context, arn string) ([]byte, error) {
		o := secretsmanager.Options{Region: strings.Split(arn, ":")[3], Credentials: keys, HTTPClient: sdkClient{instance.HTTP}}
		out, err := secretsmanager.New(o).GetSecretValue(ctx, &secretsmanager.GetSecretValueInput{SecretId: &arn})
		if isScheduledForDeletion(err) {
			return nil, hints.With(describe(err, "", ""), "restore it: aws secretsmanager restore-secret --secret-id "+arn)
		}
		if err != nil {
			return nil, describe(err,
				"grant the instance's role secretsmanager:GetSecretValue on the secret, and kms:Decrypt on its key", cloud.NoSecret)
		}
		if out.SecretString != nil {
			return []byte(*out.SecretString), nil
		}
		return out.SecretBinary, nil
	}
}

// isScheduledForDeletion reports whether a secret was deleted, and keeps its name for its recovery window.
func isScheduledForDeletion(err error) bool {
	invalid, ok := errors.AsType[*types.InvalidRequestException](err)
	return ok && strings.Contains(invalid.ErrorMessage(), "delet")
}

// secret is a secret in AWS Secrets Manager.
type secret struct {
	client *secretsmanager.Client
	name   string
}

func openSecret(_ context.Context, instance cloud.Instance, options cloud.Options) (cloud.Secret, error) {
	o := secretsmanager.Options{Region: options["region"], Credentials: credentials(instance.Metadata), HTTPClient: sdkClient{instance.HTTP}}
	if endpoint := options["endpoint"]; endpoint != "" {
		o.BaseEndpoint = &endpoint
	}
	return &secret{secretsmanager.New(o), options["name"]}, nil
}

// writeError describes an error of a secret that the bootstrap writes.
func (a *secret) writeError(err error) error {
	if isScheduledForDeletion(err) {
		return hints.With(describe(err, "", ""), "choose another name, or if nobody needs its content, run: "+
			"aws secretsmanager delete-secret --secret-id "+a.name+" --force-delete-without-recovery")
	}
	return describe(err, "grant the identity of this instance "+
		"secretsmanager:CreateSecret, GetSecretValue and PutSecretValue", "")
}

func (a *secret) Read(ctx context.Context) (cloud.Content, error) {
	out, err := a.client.GetSecretValue(ctx, &secretsmanager.GetSecretValueInput{SecretId: &a.name})
	var missing *types.ResourceNotFoundException // the secret, or its value
	switch {
	case errors.As(err, &missing):
		return cloud.Content{}, nil
	case err != nil:
		return cloud.Content{}, a.writeError(err)
	}
	return cloud.Content{Content: []byte(sdk.ToString(out.SecretString)), Version: sdk.ToString(out.VersionId)}, nil
}

func (a *secret) Write(ctx context.Context, content []byte, over cloud.Content) error {
	// The token becomes the id of the version. It makes repeated requests idempotent; the replaced version is in it
	// because a token that was used earlier, with the same content, would change nothing.
	sum := sha256.Sum256([]byte(a.name + "\n" + over.Version + "\n" + string(content)))
	token, text := hex.EncodeToString(sum[:]), string(content)
	if over.Version == "" {
		_, err := a.client.CreateSecret(ctx, &secretsmanager.CreateSecretInput{
			Name: &a.name, SecretString: &text, ClientRequestToken: &token, Description: sdk.String("Strongroom: encrypted to one person"),
		})
		if _, ok := errors.AsType[*types.ResourceExistsException](err); !ok {
			return a.writeError(err)
		}
		// A secret without a value, as Terraform creates them, gets one. After a lost response the value is there
		// already.
		there, err := a.Read(ctx)
		if err != nil || bytes.Equal(there.Content, content) {
			return err
		}
		if there.Content != nil {
			return errors.New("a secret with this name exists already")
		}
	}
	_, err := a.client.PutSecretValue(ctx, &secretsmanager.PutSecretValueInput{SecretId: &a.name, SecretString: &text, ClientRequestToken: &token})
	return a.writeError(err)
}
