package node

import "github.com/strongroom/strongroom/internal/node/reference"

// Names of the systemd credentials.
const (
	CredentialConfig = "strongroom.node.hcl"
	CredentialCert   = "strongroom.tls.crt"
	CredentialKey    = "strongroom.tls.key"
	CredentialCA     = "strongroom.tls.ca"
	// CredentialToken is the agent's token for the server's API. It is optional.
	CredentialToken = "strongroom.agent.token"
	// CredentialMeasurements are the expected TPM measurements (strongroom.measurements/v1). They are optional, and not
	// secret.
	CredentialMeasurements = "strongroom.measurements"
	// CredentialTicket is the key by which imagebuild rack recognizes a node that has no certificate yet.
	CredentialTicket = "strongroom.operator.ticket"
	// CredentialListenerKey is the key of the block client_listener, or of its ACME account.
	CredentialListenerKey = "strongroom.listener.key"
	// CredentialLogsCA are the CA certificates of the receiver of the journal.
	CredentialLogsCA = "strongroom.logs.ca"
	// CredentialSnapshotToken is a token of the server that can only read snapshots.
	CredentialSnapshotToken = "strongroom.snapshot.token"
	// CredentialBootstrapToken is a root token that key holders have generated to resume an interrupted bootstrap.
	CredentialBootstrapToken = "strongroom.bootstrap.token"
)

// CredentialNames are the credentials that node.hcl may refer to. The units of configure and renew have the same list,
// because systemd passes credentials by name.
var CredentialNames = []string{
	CredentialCert, CredentialKey, CredentialCA,
	"strongroom.tls.client.crt", "strongroom.tls.client.key",
	"strongroom.clients.ca",
	"strongroom.consul.ca", "strongroom.consul.client.crt", "strongroom.consul.client.key", "strongroom.consul.token",
	"strongroom.eab.id", "strongroom.eab.key",
	"strongroom.leader.ca", "strongroom.license",
	"strongroom.listener.ca", "strongroom.listener.crt", CredentialListenerKey, CredentialLogsCA,
	"strongroom.metrics.bcrypt", "strongroom.metrics.ca", CredentialOperatorCA, CredentialTicket, "strongroom.proxy",
	"strongroom.seal.ca", "strongroom.seal.client.crt", "strongroom.seal.client.key", "strongroom.seal.credentials",
	"strongroom.seal.id", "strongroom.seal.key", "strongroom.seal.previous", "strongroom.seal.secret",
	"strongroom.seal.session", "strongroom.seal.token",
	// A second set, for the other seal while a cluster changes its seal.
	"strongroom.seal2.ca", "strongroom.seal2.client.crt", "strongroom.seal2.client.key", "strongroom.seal2.credentials",
	"strongroom.seal2.id", "strongroom.seal2.key", "strongroom.seal2.secret", "strongroom.seal2.session",
	"strongroom.seal2.token",
}

// SnapshotCredentialNames are the credentials of hostcheck-snapshot.service beside those of TLS. Only
// hostcheck-bootstrap.service, for the first snapshot, the units that upload the audit log, and
// hostcheck-operator-archive@.service also use them. The agent listens on the network, so it can neither read nor delete snapshots.
var SnapshotCredentialNames = []string{
	CredentialSnapshotToken, "strongroom.snapshot.access", "strongroom.snapshot.secret", "strongroom.snapshot.session",
}

// BootstrapCredentialNames are the credentials of hostcheck bootstrap beside those of TLS.
var BootstrapCredentialNames = []string{
	CredentialBootstrapToken,
	"strongroom.bootstrap.sink-1", "strongroom.bootstrap.sink-2", "strongroom.bootstrap.sink-3",
	"strongroom.bootstrap.sink-4", "strongroom.bootstrap.sink-5", "strongroom.bootstrap.sink-6",
	"strongroom.bootstrap.sink-7",
}

// Credentials are an unparsed node.hcl and the TLS material.
type Credentials struct {
	Config []byte
	reference.Material
}

// Reference is the location of a secret or of certificates, which node.hcl contains in place of the value.
type Reference = reference.Reference
