//go:generate packer-sdc mapstructure-to-hcl2 -type Hardening,ServerConfig,SigningConfig,AllowLeakConfig

// Package attributes holds the attributes of a hardening, which the builder, the provisioner and the post-processor for bare metal have in
// common.
package attributes

// The comments of the fields below are the reference documentation: `make generate` copies them.

// Hardening is embedded in the configuration of each component that hardens.
type Hardening struct {
	// The version of the image. It becomes `IMAGE_VERSION` in os-release and a label of every
	// node's metrics, and `imagebuild rollout` compares it. It may contain lower-case letters, digits, `.`, `_` and
	// `-`. Always quote it, because Packer reads an unquoted `1.10` as the number 1.1.
	ImageVersion string `mapstructure:"image_version" required:"true"`
	// The name of the image, which becomes `IMAGE_ID` in os-release. Defaults to `strongroom`.
	ImageName string `mapstructure:"image_name"`
	// Installs HashiCorp Vault. Exactly one of `vault` and `openbao` is required.
	Vault *ServerConfig `mapstructure:"vault"`
	// Installs OpenBao.
	OpenBao *ServerConfig `mapstructure:"openbao"`

	// The profile to harden for, in the form `SERVER/PLATFORM`. The server is `vault` or `openbao`, and
	// the platform is `vm`, `cloud` or `metal`, or `container` for the lab. Defaults to the installed server on `vm`.
	Profile string `mapstructure:"profile"`
	// Values for the [parameters of the controls](operate/image.md#set-a-parameter).
	// `imagebuild controls` lists the parameters and their defaults.
	Parameters map[string]string `mapstructure:"parameters"`
	// The path of a PEM file with CA certificates. A node trusts only these CAs when it
	// [fetches node.hcl](reference/node-config.md#how-the-node-gets-it) from an HTTPS URL. Without this attribute, the node
	// refuses every such URL.
	NodeConfigCA string `mapstructure:"node_config_ca"`
	// The paths of files with
	// [controls of your own](operate/image.md#add-controls-of-your-own), which are applied and verified like the built-in
	// controls.
	SiteControls []string `mapstructure:"site_controls"`
	// The path of a file with [waivers](operate/image.md#waive-a-control), each of which allows a control to
	// fail until a date. An expired waiver fails the build.
	Waivers string `mapstructure:"waivers"`
	// [Allows one finding](standalone/packer.md#allow-a-finding) of the secret scan to stay in
	// the image. You can repeat this block. In the builder, a block that matches no finding fails the build.
	AllowLeak []AllowLeakConfig `mapstructure:"allow_leak"`
	// The path of the hostcheck binary to install, which must be statically linked (`CGO_ENABLED=0`).
	// By default, the plugin uses a hostcheck in its own directory, then the copy that a released plugin contains, and
	// then a hostcheck in `PATH`.
	Hostcheck string `mapstructure:"hostcheck"`

	// Signs the baseline against which hostcheck verifies the node. The builder also signs a
	// [statement about the files of the artifact](standalone/packer.md#sign-a-bake). Without this block, nothing is
	// signed.
	Signing *SigningConfig `mapstructure:"signing"`

	hostcheckDigest, serverLinking string // once the programs were read
	plugins                        string // the value of their parameter
}

// ServerConfig is the block `vault` or `openbao`.
type ServerConfig struct {
	// The path of the Linux binary `vault` or `bao`, for the architecture of the image. The binary may
	// be linked dynamically against libraries that the machine contains. Its [sandbox](concepts/security-model.md#sandbox) then
	// allows it to load them.
	Binary string `mapstructure:"binary" required:"true"`
	// The SHA-256 of the binary in hexadecimal, as the [release data source](../.web-docs/components/data-source/release/README.md) returns it. The
	// build fails if the binary has a different digest. Without this attribute, the binary is not verified.
	SHA256 string `mapstructure:"sha256"`
}

// AllowLeakConfig is the block `allow_leak`.
type AllowLeakConfig struct {
	// The path of the file in the image, as the error shows it.
	Path string `mapstructure:"path" required:"true"`
	// The kind of finding, as the error shows it, such as `private-key`.
	Kind string `mapstructure:"kind" required:"true"`
	// The eight digits that follow the kind in the error. If set, the builder allows only this
	// particular secret.
	Fingerprint string `mapstructure:"fingerprint"`
	// The reason why this secret may be in every copy of the image.
	Reason string `mapstructure:"reason" required:"true"`
}

// SigningConfig is the block `signing`.
type SigningConfig struct {
	// The private key, which must be Ed25519 or ECDSA on P-256. Give either the path of a PEM file without
	// a passphrase, or `vault:MOUNT/KEY` for a
	// [key in the transit secrets engine](standalone/packer.md#keep-the-key-in-vault) of Vault or OpenBao.
	Key string `mapstructure:"key" required:"true"`
	// The time at which the signed statement expires, such as `2027-06-30T00:00:00Z`. By default it
	// never expires. Only the builder accepts this attribute.
	ValidUntil string `mapstructure:"valid_until"`
}
