// Package secrets is the project's scanner for keys, tokens and passwords. It reports where a secret is and of what
// kind, never the secret itself.
//
// [Buffers.Cut] reads a file in chunks, and [Rules.Match] finds the secrets in a chunk. hostcheck uses the shapes of
// this package through [Summarize]. imagebuild adds the rules of Gitleaks (internal/image/leaks), which hostcheck has
// no room for. An [Allowance] accepts a finding for both. [FindServerKeys] looks only for what opens a server.
//
// The package also tells a secret from a reference or an example ([IsReference], [IsLiteral]), recognises commands with
// a secret in them ([Commands]), and removes secrets from text that is recorded ([Redact]).
package secrets
