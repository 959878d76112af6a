package release

// Change is what a release changed.
type Change struct {
	Product string // "vault", "openbao"
	Since   Version
	What    string // a sentence about the server
	Here    string // a sentence about its effect on a node
}

// Changes that code depends on.
var (
	StaticSeal = Change{"openbao", Version{2, 4, 0},
		"`seal \"static\"` is available.",
		"`hostcheck configure` refuses this seal with an older release, which would not start."}
	WithoutJSONx = Change{"openbao", Version{2, 5, 0},
		"Audit logs are written in JSON only.",
		"`format = \"jsonx\"` is an error in node.hcl."}
	RootAfterLogin = Change{"openbao", Version{2, 6, 0},
		"Root tokens are generated at `sys/generate-root-token`, after a login.",
		"The alert for root tokens covers this path too."}
	// https://github.com/openbao/openbao/issues/3899
	ForwardsToOlder = Change{"openbao", Version{2, 6, 3},
		"A standby can forward requests to an active node of 2.5, unlike in 2.6.0 to 2.6.2.",
		"`up` refuses to upgrade a cluster from an earlier line to those three releases."}
	SealPlugins = Change{"openbao", Version{2, 7, 0},
		"The seals `awskms`, `azurekeyvault`, `gcpckms`, `ocikms` and `pkcs11` are plugins.",
		"The image must contain the seal's plugin."}
)

// Changes is the table, by product and release. docs/reference/compatibility.md shows it.
var Changes = []Change{
	{"vault", Version{1, 20, 0},
		"Raft storage requires an explicit `disable_mlock`.",
		"The node always sets it, according to the image's parameter `memory_lock`."},
	{"vault", Version{2, 0, 0},
		"Rekeying and generating a root token require a token.",
		"Log in with the policy `strongroom-break-glass` first."},
	{"vault", Version{2, 0, 0},
		"Request paths that contain `//`, `/./` or `/../` are refused, as in the last patch releases before 2.0.",
		"The node sends no such request."},
	{"vault", Version{2, 1, 0},
		"A configuration that sets a key twice is refused.",
		"The generated configuration sets each key once."},
	{"vault", Version{2, 2, 2},
		"The `syslog` audit device sends a long entry in fragments.",
		"An immutable node joins them. On an installed machine, the journal gets the fragments, so ship the audit file."},
	StaticSeal,
	{"openbao", Version{2, 5, 0},
		"Standbys answer read requests themselves.",
		"This is disabled unless the `raft` block sets `standby_reads`."},
	WithoutJSONx,
	{"openbao", Version{2, 5, 3},
		"`sys/generate-root` is off by default, also after a login.",
		"Before 2.6, only `imagebuild node recover generate-root` lets the key holders generate a root token."},
	RootAfterLogin,
	{"openbao", Version{2, 6, 0},
		"The data no longer contains the nonce of the last rekey.",
		"Our rekeys store an id of their own. After a rekey by other means, run `imagebuild unseal --share FILE --unchecked`."},
	ForwardsToOlder,
	SealPlugins,
}

// In reports whether a version has the change. An unknown one has not.
func (c Change) In(v Version) bool { return !v.Before(c.Since) }

// Covered reports whether the table covers a product's version, or what it covers instead.
func Covered(product string, v Version) (covered bool, until string) {
	last := newest(product)
	return !last.Before(v.Line()), last.String()
}
