//go:generate packer-sdc mapstructure-to-hcl2 -type Hardening,ServerConfig,SigningConfig

// Package attributes holds the attributes of a hardening, which the builder, the provisioner and the post-processor for bare metal have in
// common.
package attributes

// The comments of the fields below are the reference documentation: `make generate` copies them.

// Hardening is embedded in the configuration of each component that hardens.
type Hardening struct {
	// The version of the image: `IMAGE_VERSION` in its os-release, a label of every node's metrics, and
	// what `imagebuild rollout` compares. Lower-case letters, digits, `.`, `_` and `-`. In quotes: to Packer, `1.10` without them is the number 1.1.
	ImageVersion string `mapstructure:"image_version" required:"true"`
	// The name of the image: `IMAGE_ID` in its os-release. Defaults to `strongroom`.
	ImageName string `mapstructure:"image_name"`
	// Installs HashiCorp Vault. Exactly one of `vault` and `openbao` is required.
	Vault *ServerConfig `mapstructure:"vault"`
	// Installs OpenBao.
	OpenBao *ServerConfig `mapstructure:"openbao"`

	// What the image is hardened for, as `SERVER/PLATFORM`: `vault` or `openbao`, and `vm`,
	// `cloud` or `metal`. Defaults to the server of the block above on `vm`.
	Profile string `mapstructure:"profile"`
	// Parameters of the hardening catalogue, by name. `imagebuild controls` lists them with their defaults.
	Parameters map[string]string `mapstructure:"parameters"`
	// A PEM file with CA certificates. A node trusts them, and no others, when it fetches its node.hcl from an HTTPS
	// URL. Without them it fetches from no URL. See docs/node-config.md.
	NodeConfigCA string `mapstructure:"node_config_ca"`
	// Files with controls of your own, which are applied and verified like the catalogue's. See
	// docs/controls.md.
	SiteControls []string `mapstructure:"site_controls"`
	// A file with waivers: controls that may fail until a date, with a reason and an owner. An expired waiver is an
	// error. See docs/controls.md.
	Waivers string `mapstructure:"waivers"`
	// Path of the hostcheck program to install. Defaults to the one embedded in a released plugin; a plugin built from
	// source looks beside itself, then in `PATH`. It must be static (`CGO_ENABLED=0`).
	Hostcheck string `mapstructure:"hostcheck"`

	// Signs the baseline that hostcheck verifies the node against. The builder also signs a statement about all files of the
	// artifact (docs/image-verification.md). Without the block neither is signed.
	Signing *SigningConfig `mapstructure:"signing"`

	hostcheckDigest, serverLinking string // once the programs were read
}

// ServerConfig is the block `vault` or `openbao`.
type ServerConfig struct {
	// Path of the server's program, `vault` or `bao`: a Linux binary, for amd64 unless the image is for arm64. It may be
	// linked dynamically against libraries that the machine has; its sandbox then lets it load them (docs/security-model.md).
	Binary string `mapstructure:"binary" required:"true"`
	// Its SHA-256 in hex, such as the data source `strongroom-release` returns (docs/release.md). The build fails if the
	// binary has another one. Without it the binary is not verified.
	SHA256 string `mapstructure:"sha256"`
}

// SigningConfig is the block `signing`.
type SigningConfig struct {
	// The private key, Ed25519 or ECDSA on P-256: the path of a PEM file without a passphrase, or a key of the transit secrets engine
	// of Vault or OpenBao, as `vault:MOUNT/KEY`. Server and token come from the environment (`VAULT_ADDR`, `VAULT_TOKEN`,
	// `VAULT_CACERT`, `VAULT_NAMESPACE`); the token is never logged or stored in an artifact.
	Key string `mapstructure:"key" required:"true"`
	// When the signed statement expires, such as `2027-06-30T00:00:00Z`. Defaults to never. Only for the builder.
	ValidUntil string `mapstructure:"valid_until"`
}
