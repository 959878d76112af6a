// Package awslogin loads the AWS login of a workstation, as Packer and Terraform find it.
package awslogin

import (
	"context"
	"errors"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/proxy"
)

// Load uses the SDK's default credential chain, and the proxy of the environment.
func Load(ctx context.Context, region string, options ...func(*config.LoadOptions) error) (aws.Config, error) {
	sender := awshttp.NewBuildableClient().WithTransportOptions(proxy.UseEnvironment)
	options = append(options, config.WithHTTPClient(sender), config.WithRegion(region))
	loaded, err := config.LoadDefaultConfig(ctx, options...)
	if err != nil {
		return aws.Config{}, err
	}
	loaded.Credentials = redacting{loaded.Credentials}
	return loaded, nil
}

// redacting replaces the SDK's error about a credential_process, which quotes the program's output with the keys.
type redacting struct{ aws.CredentialsProvider }

func (r redacting) Retrieve(ctx context.Context) (aws.Credentials, error) {
	keys, err := r.CredentialsProvider.Retrieve(ctx)
	if _, quotesKeys := errors.AsType[*processcreds.ProviderError](err); quotesKeys {
		return aws.Credentials{}, hints.With(errors.New("the profile's credential_process returned no valid credentials"),
			"run that program yourself")
	}
	return keys, err
}
