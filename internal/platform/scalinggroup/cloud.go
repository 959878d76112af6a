// Package scalinggroup keeps a cluster in a cloud, with a Terraform root that calls one of our modules. What differs between
// the clouds is a [Cloud], in a package beside this one.
//
// Each cluster has a store in its account, which contains Terraform's state and the notes of what up has done. A plan
// compares the directory with those notes and with the list of machines, so it does not have to start Terraform.
package scalinggroup

import (
	"context"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/preflight/account"
	"github.com/strongroom/strongroom/internal/platform/publish"
)

// Cloud is a [clusterdir.Platform].
type Cloud struct {
	// Check is imagebuild cloud check. Its name is also that of the platform and of the module.
	Check account.Cloud
	// Permissions are what the methods of [Account] require beyond the module and the publication.
	Permissions []string
	// StoreArgument is the argument of the root that names the store.
	StoreArgument string
	// Program is what the module's scripts call.
	Program string
	// Precious are the types of the resources without which the cluster or its data is lost.
	Precious []string
	// Kept are the module's resources that a restore needs, as TYPE.NAME. Each has a description if it costs money.
	Kept map[string]string
	// AfterDeletion says in a sentence what the cloud retains of them after they have been deleted.
	AfterDeletion string

	OwnQuestions []Question
	// Template defines "backend", "provider" and "arguments" for main.tf.tmpl.
	Template string
	// Sample is a file of variables for the module node-config, with made-up values for cloud and tls_secret. It may be empty.
	Sample string
	// CheckCluster and CheckHolder examine names that become a part of the names of resources.
	CheckCluster, CheckHolder func(name string) error
	Discovery                 func(*Root) string
	// Image has one format.
	Image clusterdir.ImageDraft

	// Account sends no request.
	Account func(*Root) Account
}

// Account is the part of a cloud that one cluster uses. Its methods can be repeated.
type Account interface {
	// Zones returns the number of zones in which machines can start.
	Zones() int
	// Login precedes all methods below. It fails for credentials of another account.
	Login(context.Context) error
	// Credentials returns the variables with which other commands reach the backups.
	Credentials(context.Context) ([]string, error)
	// Networks returns the address ranges of the nodes' subnets.
	Networks(context.Context) ([]string, error)
	// Machines returns the machines of the group, except those whose disks are gone or sure to go. A missing group has none.
	Machines(context.Context) ([]Machine, error)
	// Start switches on a machine that is stopped. It need not wait until that runs.
	Start(context.Context, Machine) error

	// CreateStore creates what Terraform's backend and the methods below need.
	CreateStore(context.Context) error
	// ReadNotes returns nil if the object [RecordObject] or its store does not exist.
	ReadNotes(context.Context) ([]byte, error)
	WriteNotes(context.Context, []byte) error
	// WriteSecret stores the nodes' shared certificate, and returns its reference for node.hcl.
	WriteSecret(context.Context, []byte) (reference string, err error)
	// Publish returns the id of the image. The keys are zero unless the image is signed for Secure Boot.
	Publish(context.Context, publish.Request, BootKeys) (id string, err error)
	// ImageIsGone is true only if the cloud says that a published image no longer exists.
	ImageIsGone(ctx context.Context, id string) bool

	// DeleteImage need not wait until the image is gone.
	DeleteImage(ctx context.Context, id string) error
	// Secrets names those of the shared certificate and of some holders' first shares, unless they go with the module's
	// resources or with the store. They need not exist.
	Secrets(holders []string) []string
	DeleteSecret(ctx context.Context, name string) error
	// Store describes what CreateStore has made, with the commands that delete it.
	Store() clusterdir.Task
}

// Machine is one machine of the group.
type Machine struct {
	Name string
	// ID begins the id of its node. ID and Address may be empty while the machine is being created.
	ID      string
	Address string
	Zone    string
	// Stopped means that it is off or on its way there, and keeps its disk.
	Stopped bool
	// Dismissed means that the group no longer counts it. The group is terminating it, or keeps it.
	Dismissed bool
}

// ProgramLogin is an [Account] whose [Cloud.Program] does not find the account's credentials by itself.
type ProgramLogin interface {
	// ProgramCredentials returns the variables that log the program in for one run of a script.
	ProgramCredentials(context.Context) ([]string, error)
}

// Supervisor is an [Account] whose group starts and terminates machines by itself.
type Supervisor interface {
	// Retain has the group keep each machine whose node does not release it. It follows each apply.
	Retain(context.Context) error
	// StopRetaining undoes Retain, and terminates the machines that are kept. It precedes a teardown.
	StopRetaining(context.Context) error
	// CheckNoRefresh wraps [ErrRefreshing] while the group is replacing its machines.
	CheckNoRefresh(context.Context) error
	// LaunchFailure returns the cloud's reason if the group lacks a machine because its last launch has failed, or else "".
	LaunchFailure(context.Context) (string, error)
}

// BootKeys is the certificate for Secure Boot, in DER and as an EFI signature list.
type BootKeys struct{ Certificate, SignatureList []byte }

// Name implements [clusterdir.Platform].
func (c Cloud) Name() string { return c.Check.Name }
