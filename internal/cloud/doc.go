// Package cloud says what a platform can do for a node. A [Provider] has a field for each capability, and leaves out
// those that its platform lacks.
//
// A new cloud is one package beside aws, gcp and azure, and one line in all. Nothing else names a cloud: the schema of
// node.hcl, the agent and the commands look a capability up in that list, by the label of its block.
//
// The other packages here serve every provider. discover reads auto_join and finds members, secretstore reads the
// secrets that node.hcl refers to, lifecycle acts on termination notices, objectstore is the interface of a bucket,
// apierror explains the errors of an API, and cloudtest has stand-ins for tests.
//
// The SDKs' own metadata clients are not used, since they send requests from any machine, where anybody on the network
// could respond. A [Machine] does so only on an instance, and only as far as the image's firewall allows.
//
// Images are published off the nodes, with other credentials and SDKs: see internal/platform/publish.
package cloud
