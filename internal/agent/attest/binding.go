package attest

// Binding is what a node has its TPM sign in place of a report, to show that the key of its operator's API belongs to
// this machine. The agent's port attests only reports, so nobody can have a node sign another machine's key.
func Binding(nodeKey string) []byte { return []byte("strongroom.node-key/v1\n" + nodeKey + "\n") }
