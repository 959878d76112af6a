// Package clouds lists the clouds whose accounts can be checked.
package clouds

import (
	"github.com/strongroom/strongroom/internal/platform/aws/awscheck"
	"github.com/strongroom/strongroom/internal/platform/azure/azurecheck"
	"github.com/strongroom/strongroom/internal/platform/gcp/gcpcheck"
	"github.com/strongroom/strongroom/internal/platform/preflight/account"
)

// All returns the clouds.
func All() []account.Cloud {
	return []account.Cloud{awscheck.Cloud(), gcpcheck.Cloud(), azurecheck.Cloud()}
}
