// Package all lists the clouds and hypervisors that a node can get its configuration from.
package all

import (
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/aws"
	"github.com/strongroom/strongroom/internal/cloud/azure"
	"github.com/strongroom/strongroom/internal/cloud/gcp"
	"github.com/strongroom/strongroom/internal/cloud/nocloud"
	"github.com/strongroom/strongroom/internal/cloud/openstack"
	"github.com/strongroom/strongroom/internal/cloud/vmware"
)

// Providers returns all of them. A new one is one more line here.
func Providers() cloud.Providers {
	return cloud.Providers{
		aws.Provider(),
		gcp.Provider(),
		azure.Provider(),
		nocloud.Provider(),
		openstack.Provider(),
		vmware.Provider(),
	}
}
