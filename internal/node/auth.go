package node

// Auth is how the agent logs in to the server. The only method is "cert", because every node has a certificate and any
// other method would need another secret. Without the block the agent uses [CredentialToken], if the node has it.
type Auth struct {
	Method string `json:"method" hcl:"method,label"`
	Mount  string `json:"mount" hcl:"mount,optional" format:"path" default:"cert"`
	Role   string `json:"role" hcl:"role,optional" format:"name" default:"strongroom-node"`
}

const withoutAuthHint = ", or remove the block and pass the credential " + CredentialToken
