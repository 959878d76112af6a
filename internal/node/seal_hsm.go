package node

import (
	"crypto/tls"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/node/hclfile"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// The seals for data centres without a cloud's key service: a hardware security module behind its vendor's library,
// and a key server that speaks KMIP.
var (
	pkcs11Keys = []hclfile.Key{
		{Name: "lib"},
		{Name: "slot", Format: pkcs11Number},
		{Name: "token_label"},
		{Name: "key_label"},
		{Name: "key_id", Format: pkcs11ID},
		{Name: "rsa_oaep_hash", OneOf: []string{"sha1", "sha224", "sha256", "sha384", "sha512"}},
	}
	pkcs11Files = []sealFile{{key: "pin", required: true, indirect: true}}

	pkcs11OfVault = sealType{name: "pkcs11", server: "vault", files: pkcs11Files,
		keys: slices.Concat(pkcs11Keys, []hclfile.Key{
			{Name: "mechanism", Format: pkcs11Number},
			{Name: "default_key_label"},
			{Name: "hmac_key_label"},
			{Name: "default_hmac_key_label"},
			{Name: "hmac_key_id", Format: pkcs11ID},
			{Name: "hmac_mechanism", Format: pkcs11Number},
			{Name: "generate_key", Type: hclfile.Bool},
			{Name: "force_rw_session", Type: hclfile.Bool},
			{Name: "rsa_encrypt_local", Type: hclfile.Bool},
			{Name: "max_parallel", Format: positiveNumber},
		})}
	pkcs11OfOpenBao = sealType{name: "pkcs11", server: "openbao", files: pkcs11Files,
		keys: slices.Concat(pkcs11Keys, []hclfile.Key{
			{Name: "mechanism", Format: mechanismOfOpenBao},
			{Name: "disable_software_encryption", Type: hclfile.Bool},
		})}

	kmipSeal = sealType{name: "kmip", server: "openbao", keys: []hclfile.Key{
		{Name: "endpoint", Required: true, Format: kmipEndpoint},
		{Name: "kms_key_id", Required: true},
		{Name: "server_name", Format: hostName},
		{Name: "timeout", Format: positiveNumber},
		{Name: "encrypt_alg", OneOf: []string{"AES_GCM", "RSA_OAEP_SHA256", "RSA_OAEP_SHA384", "RSA_OAEP_SHA512"}},
		{Name: "tls12_ciphers", Format: cipherNames},
	}, files: []sealFile{
		{key: "ca_cert", content: reference.ContentCertificates},
		{key: "client_cert", required: true, content: reference.ContentCertificates},
		{key: "client_key", required: true, content: reference.ContentPrivateKey},
	}}
)

// checkPKCS11 requires that the block selects a token and a key.
func checkPKCS11(at *hclfile.Block) {
	for _, either := range [][2]string{{"slot", "token_label"}, {"key_label", "key_id"}} {
		if !at.Has(either[0]) && !at.Has(either[1]) {
			at.Fail(at.Start(), "set one of them", `seal "pkcs11": missing %s or %s`, either[0], either[1])
		}
	}
}

// fitSeals gives the seals what the image contains for them: the digest of a seal's plugin, and the PKCS#11 library.
// Programs are never configuration, so lib may only repeat the image's library.
func fitSeals(seals []Seal, blocks []*hclfile.Block, image Image) {
	if image.Bounds == nil || image.Bounds.Parameters == nil {
		return // the file is checked without an image
	}
	baked, _ := plugins.Of(image.Bounds.Parameters) // the bake has validated it
	library := image.Bounds.Parameters[plugins.LibraryParameter]
	for i, at := range blocks {
		if !at.Valid() {
			continue
		}
		s := &seals[i]
		for _, p := range baked {
			if p.Type == plugins.KMS && p.Name == s.Type {
				s.Plugin = p.SHA256
			}
		}
		switch named := s.Options["lib"]; {
		case s.Type != "pkcs11":
		case library == "":
			at.Fail(at.Start(), "bake the library, and set the parameter "+plugins.LibraryParameter+" (see imagebuild help hsm)",
				`seal "pkcs11": the image contains no PKCS#11 library`)
		case named != "" && named != library:
			at.Fail(at.Key("lib"), "remove lib, or bake an image with another "+plugins.LibraryParameter,
				"lib: the library of the image is %s", library)
		case s.Options != nil:
			s.Options["lib"] = library
		}
	}
}

func parsePKCS11Number(text string) (uint64, error) {
	if digits, ok := strings.CutPrefix(text, "0x"); ok {
		return strconv.ParseUint(digits, 16, 64)
	}
	return strconv.ParseUint(text, 10, 64)
}

// pkcs11Number is a slot or a mechanism. The tools of modules print them in hexadecimal, but Vault reads a slot only in
// decimal.
func pkcs11Number(key, text string) (string, error) {
	n, err := parsePKCS11Number(text)
	if err != nil {
		return invalid(`for example "4231" or "0x1087"`, "%s: not a decimal or hexadecimal number", key)
	}
	if key == "slot" {
		return strconv.FormatUint(n, 10), nil
	}
	return text, nil
}

func mechanismOfOpenBao(key, text string) (string, error) {
	const aesGCM, rsaOAEP = 0x1087, 0x0009
	name := strings.TrimPrefix(text, "CKM_")
	if n, _ := parsePKCS11Number(text); n != aesGCM && n != rsaOAEP && name != "AES_GCM" && name != "RSA_PKCS_OAEP" {
		return invalid(`use "CKM_AES_GCM" (0x1087) or "CKM_RSA_PKCS_OAEP" (0x0009)`,
			"%s: OpenBao does not support %q", key, text)
	}
	return text, nil
}

var pkcs11IDPattern = regexp.MustCompile(`^(0x)?([0-9A-Fa-f]{2})+$`)

func pkcs11ID(key, text string) (string, error) {
	if !pkcs11IDPattern.MatchString(text) {
		return invalid(`for example "0x0a1b"`, "%s: not a sequence of bytes in hexadecimal", key)
	}
	return text, nil
}

func positiveNumber(key, text string) (string, error) {
	n, err := strconv.ParseUint(text, 10, 31)
	if err != nil || n == 0 {
		return invalid("for example 10, without a unit", "%s: not a positive whole number", key)
	}
	return strconv.FormatUint(n, 10), nil
}

func kmipEndpoint(key, text string) (string, error) {
	if _, err := hostAndPort(key, text); err != nil {
		return invalid(`for example "kms.example.net:5696", without a scheme`, "%s: not of the form host:port", key)
	}
	return text, nil
}

// cipherNames are cipher suites of TLS 1.2. Some key servers offer only suites that Go does not use by default.
func cipherNames(key, text string) (string, error) {
	known := slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites())
	names := strings.Split(text, ",")
	for i, name := range names {
		names[i] = strings.TrimSpace(name)
		if !slices.ContainsFunc(known, func(s *tls.CipherSuite) bool { return s.Name == names[i] }) {
			return invalid(`for example "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", separated by commas`,
				"%s: unknown cipher suite %q", key, names[i])
		}
	}
	return strings.Join(names, ","), nil
}
