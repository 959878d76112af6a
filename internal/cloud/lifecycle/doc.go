// Package lifecycle polls the cloud for the notice that this instance will be terminated. It then has the node removed
// from its cluster, extends the cloud's deadline meanwhile, and releases the instance at the end. docs/concepts/cluster.md
// describes each cloud.
package lifecycle
