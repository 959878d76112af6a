package azurecheck

import (
	"context"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

func (c *checker) checkProviders(ctx context.Context) {
	names := []string{"Microsoft.Compute"}
	if c.s.Cluster {
		names = append(names, "Microsoft.KeyVault", "Microsoft.ManagedIdentity", "Microsoft.Network", "Microsoft.Storage")
	}
	for _, name := range names {
		state, err := account.Summary(c.s, name, func() (string, error) {
			var provider struct{ RegistrationState string }
			err := c.get(ctx, c.subscription()+"/providers/"+name, resourcesVersion, &provider)
			return provider.RegistrationState, err
		})
		if err != nil {
			c.s.ReadError("resource providers", err, "Microsoft.Resources/subscriptions/providers/read")
			return
		}
		check := "resource provider " + name
		command := "az provider register --subscription " + c.SubscriptionID + " --namespace " + name
		neededByPacker := c.s.Publish && name == "Microsoft.Compute"
		terraformComesFirst := !neededByPacker && c.s.Store == ""
		if state != "Registered" && terraformComesFirst {
			c.s.Unknown(check, fmt.Errorf("its state is %q, and Terraform registers it only if the login may do so", state), command)
			continue
		}
		c.checkRegistered(check, state, command)
	}
}

func (c *checker) checkEncryption(ctx context.Context) {
	const check = "encryption at host"
	if !c.EncryptionAtHost {
		return
	}
	var feature struct{ Properties struct{ State string } }
	id := c.subscription() + "/providers/Microsoft.Features/providers/Microsoft.Compute/features/EncryptionAtHost"
	if err := c.get(ctx, id, featuresVersion, &feature); err != nil {
		c.s.ReadError(check, err, "Microsoft.Features/providers/features/read")
		return
	}
	c.checkRegistered(check, feature.Properties.State,
		"az feature register --subscription "+c.SubscriptionID+" --namespace Microsoft.Compute --name EncryptionAtHost")
}

func (c *checker) checkRegistered(check, state, command string) {
	switch state {
	case "Registered":
		c.s.Pass(check, "it is registered")
	case "Registering":
		c.s.Fail(check, errors.New("its registration has not finished"), "wait a few minutes")
	default:
		c.s.Fail(check, fmt.Errorf("its state is %q", state), command)
	}
}
