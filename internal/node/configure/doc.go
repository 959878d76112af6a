// Package configure takes a node from its node.hcl (internal/node) to a server that can start. It writes what the node's
// services read: the server's configuration and TLS files below /run, the elements of the firewall's sets, and the node id on
// the data partition. The gate verifies the result like everything else.
//
// # A boot
//
// systemd runs hostcheck for each of these, in this order:
//
//  1. hostcheck-network.service: [PrepareNetwork] writes the network's configuration, before the network starts.
//  2. hostcheck-configure.service: [RunAndRecord] calls [Run], which performs [steps]. Begin with that table, in steps.go.
//  3. strongroom-recovery.service: [Recover] makes a recovery key, if the encrypted partitions are still to be created.
//
// While the server runs, hostcheck-renew.service calls [Renew] and [RefreshExpiry].
//
// # A reload
//
// The operator's API begins a [Trial], and starts the unit of Run again. It then either accepts the trial, or reverts it
// and starts the unit once more. Each of these runs has its own [mode], and performs the steps of that mode.
//
// # Who does what
//
// [Options] is the input, and is never changed. A [run] holds what its steps have found, and leaves the work to these types:
//
//	keptFile           kept*.go           a node.hcl that a reload has left instead of the source's
//	credentialChooser  credential*.go     the credentials that a reload has changed
//	examiner           evidence.go        whether an admin has sent such a file or credential
//	trialRun           trial*.go          what a reload must not break, and the copy to which it returns
//	network            network*.go        interfaces, routes and time servers
//	firewallSetup      firewall*.go       the firewall's sets, the resolver and the proxy
//	operatorAPI        operator.go        the API's settings and its key
//	revocations        revocations.go     the operators' certificates that stay revoked after a failed reload
//	inputReader        inputs.go          the secrets and certificates to which node.hcl refers
//	nodeCertificate    certificate.go     the node's certificate, from a reference or an issuer
//	ownIssuer          ownissuer.go       the same, if the cluster is its own issuer; enrolment.go stores its keys
//	clientListener     clientlistener.go  the certificate of the listener for clients
//	nodeIDFiles        nodeid.go          the node id, and the machine to which it belongs
//	serviceFiles       services.go        the files that the server, the agent and the log shipper read
//	renewer            renew.go           the replacement of those files while the services run
//	lister             expiry*.go         the list of what expires
//
// The steps themselves are in run.go, certificatechecks.go, nodeid.go, complete.go (what only this machine can add to
// node.hcl) and diagnosis.go (what explains a failure). The files migrate_*.go read what old releases have stored.
package configure
