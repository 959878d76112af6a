//go:build embed_hostcheck

package agentbinary

import _ "embed" // for the directives

// tools/plugin builds cmd/hostcheck for both architectures first. Without the files this does not compile, so no release can lack them.
var (
	//go:embed hostcheck-amd64
	amd64 []byte
	//go:embed hostcheck-arm64
	arm64 []byte

	programs = map[string][]byte{"amd64": amd64, "arm64": arm64}
)
