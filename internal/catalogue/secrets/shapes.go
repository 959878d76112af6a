package secrets

import (
	"bytes"
	"strings"
)

// shape is a format of secrets.
type shape struct {
	kind string // of its findings
	what string // its name in reports and recordings
	// marks are strings of which every such secret contains one, each followed by a line break. They are not a slice,
	// since a linker places strings next to each other: a mark followed by a name would look like a secret in
	// hostcheck.
	marks string
	// is reports whether the mark at b[at:end] is part of a secret. It reads at most longestShape bytes around it.
	is recogniser
}

// textKinds are so short that programs contain them by chance.
var textKinds = []string{"url-password", "jwt", "azure-ad-client-secret", "vault-token"}

// shapes are functions and not regular expressions, which hostcheck would have to compile.
var shapes = []shape{
	{"private-key", "a private key (PEM)",
		"PRIVATE KEY\n", pemPrivateKey},
	// PEM once more in base64, as kubeconfig files and user data have it: "-----BEGIN (RSA |EC |OPENSSH )PRIVATE KEY".
	{"private-key", "a private key (PEM in base64)",
		"LS0tLS1CRUdJTiBQUklWQVRFIEtFWS\nLS0tLS1CRUdJTiBSU0EgUFJJVkFURSBLRVkt\nLS0tLS1CRUdJTiBFQyBQUklWQVRFIEtFWS\nLS0tLS1CRUdJTiBPUEVOU1NIIFBSSVZBVEUgS0VZ\n", followed(isBase64, 20)},
	{"private-key", "a private key (PuTTY)",
		"PuTTY-User-Key-File-\n", followed(isWord, 1)},
	{"age-secret-key", "a private key (age)",
		"AGE-SECRET-KEY-1\n", followed(isWord, 40)},
	{"vault-token", "a token of Vault or OpenBao",
		"hvs.\nhvb.\nhvr.\n", apart(followed(isBase64URL, 20))},
	{"vault-token", "a token of Vault or OpenBao",
		"Root Token\nRoot token\nroot token\nroot_token\nroot-token\nROOT_TOKEN\nrootToken\nRootToken\n", namedRootToken},
	{unsealKeyKind, "an unseal key of Vault or OpenBao",
		"unseal\nUnseal\nUNSEAL\nrecovery\nRecovery\nRECOVERY\nkeys_base64\n", namedKey},
	{unsealKeyKind, "an unseal key of Vault or OpenBao",
		"\"unseal_keys_b64\"\n\"recovery_keys_b64\"\nUnseal Key \nRecovery Key \n", unsealKey},
	{"aws-access-token", "an access key of AWS",
		"AKIA\nASIA\n", apart(accessKey)},
	{"aws-secret-key", "a secret access key of AWS",
		"aws_secret_access_key\nAWS_SECRET_ACCESS_KEY\nSecretAccessKey\n", assigned(isBase64, 40)},
	{"gcp-api-key", "an API key of Google",
		"AIza\n", apart(exactly(isBase64URL, 35))},
	{"gcp-oauth-token", "an OAuth token of Google",
		"ya29.\n", apart(followed(isBase64URL, 20))},
	{"gcp-client-secret", "a client secret of Google",
		"GOCSPX-\n", apart(followed(isBase64URL, 28))},
	{"azure-storage-key", "a storage key of Azure",
		"AccountKey=\n", followed(isBase64, 86)},
	{"azure-ad-client-secret", "a client secret of Azure",
		"Q~\n", azureSecret},
	{"github-token", "a token of GitHub",
		"ghp_\ngho_\nghs_\nghu_\nghr_\n", apart(followed(isWord, 36))},
	{"github-token", "a token of GitHub",
		"github_pat_\n", apart(followed(isWord, 50))},
	{"gitlab-pat", "a token of GitLab",
		"glpat-\n", apart(followed(isBase64URL, 20))},
	{"slack-token", "a token of Slack",
		"xoxb-\nxoxp-\nxoxa-\nxoxs-\nxoxr-\n", apart(followed(isBase64URL, 20))},
	{"hashicorp-tf-api-token", "a token of Terraform",
		".atlasv1.\n", followed(isBase64URL, 50)},
	{"npm-access-token", "a token of npm",
		"npm_\n", apart(exactly(isWord, 36))},
	{"jwt", "a JSON web token",
		"eyJ\n", apart(webToken)},
	{"url-password", "a password in a URL",
		"://\n", passwordInURL},
}

// longestShape is how many bytes around a mark a shape reads at most.
const longestShape = 1024

// KeyFile recognises binary key files by their first bytes; "" for all others.
func KeyFile(b []byte) string {
	der := func(prefix ...byte) bool {
		return len(b) > 4 && b[0] == 0x30 && b[1] == 0x82 && bytes.HasPrefix(b[4:], prefix)
	}
	switch {
	case bytes.HasPrefix(b, []byte{0xfe, 0xed, 0xfe, 0xed}), bytes.HasPrefix(b, []byte{0xce, 0xce, 0xce, 0xce}):
		return "a key store (Java)"
	case der(2, 1, 3, 0x30):
		return "a key store (PKCS#12)"
	case der(2, 1, 0, 0x30, 0x0d, 6, 9), der(2, 1, 0, 2, 0x82), // PKCS#8, PKCS#1
		bytes.HasPrefix(b, []byte{0x30, 0x77, 2, 1, 1, 4, 0x20}), bytes.HasPrefix(b, []byte{0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65}): // P-256, Ed25519
		return "a private key (DER)"
	}
	return ""
}

func isWord(c byte) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '_'
}

func isBase64(c byte) bool     { return isWord(c) && c != '_' || c == '+' || c == '/' || c == '=' }
func isBase64URL(c byte) bool  { return isWord(c) || c == '-' }
func isUpperDigit(c byte) bool { return c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' }

// run counts the bytes of a set from an offset on, up to most.
func run(b []byte, from, most int, set func(byte) bool) int {
	n := 0
	for n < most && from+n < len(b) && set(b[from+n]) {
		n++
	}
	return n
}

type recogniser = func(b []byte, at, end int) bool

// followed requires at least so many bytes of a set after the mark.
func followed(set func(byte) bool, fewest int) recogniser {
	return func(b []byte, _, end int) bool { return run(b, end, fewest, set) == fewest }
}

// exactly requires so many and no more.
func exactly(set func(byte) bool, n int) recogniser {
	return func(b []byte, _, end int) bool { return run(b, end, n+1, set) == n }
}

// apart requires that the mark is not the end of a longer word.
func apart(is recogniser) recogniser {
	return func(b []byte, at, end int) bool { return (at == 0 || !isBase64URL(b[at-1])) && is(b, at, end) }
}

// assigned requires an assignment after the mark, and a value of exactly so many bytes.
func assigned(set func(byte) bool, n int) recogniser {
	return func(b []byte, _, end int) bool {
		// "=" is of the set too: it is passed over here.
		gap := run(b, end, 16, func(c byte) bool { return strings.IndexByte(` "':=`+"\t", c) >= 0 })
		return gap > 0 && run(b, end+gap, n+1, set) == n
	}
}

// pemPrivateKey requires "-----BEGIN … PRIVATE KEY-----" and content after it: programs that search for private keys
// contain the header alone. The line breaks may be escaped as in JSON.
func pemPrivateKey(b []byte, at, end int) bool {
	const begin = "-----BEGIN "
	start := bytes.LastIndex(b[max(0, at-40):at], []byte(begin))
	if start < 0 {
		return false
	}
	for _, c := range b[max(0, at-40)+start+len(begin) : at] {
		if !isUpperDigit(c) && c != ' ' {
			return false
		}
	}
	rest := bytes.TrimPrefix(b[end:min(len(b), end+longestShape)], []byte(" BLOCK"))
	rest, ok := bytes.CutPrefix(rest, []byte("-----"))
	if !ok {
		return false
	}
	rest = bytes.TrimLeft(rest, " \t\r\n\\nr")
	for _, header := range []string{"Proc-Type:", "Version:", "Comment:", "DEK-Info:"} {
		if bytes.HasPrefix(rest, []byte(header)) {
			return true
		}
	}
	return run(rest, 0, 16, isBase64) == 16
}

// accessKey requires 16 characters. Keys in the documentation of AWS end with EXAMPLE.
func accessKey(b []byte, at, end int) bool {
	return exactly(isUpperDigit, 16)(b, at, end) && !bytes.HasSuffix(b[end:end+16], []byte("EXAMPLE"))
}

// azureSecret: three characters and a digit before "Q~", 31 to 34 behind it.
func azureSecret(b []byte, at, end int) bool {
	set := func(c byte) bool { return isBase64URL(c) || c == '~' || c == '.' }
	n := run(b, end, 35, set)
	return at >= 4 && b[at-1] >= '0' && b[at-1] <= '9' && set(b[at-2]) && set(b[at-3]) && set(b[at-4]) && n >= 31 && n <= 34
}

// webToken requires header, payload and signature; both of the first are JSON objects.
func webToken(b []byte, _, end int) bool {
	for _, next := range []string{".eyJ", "."} {
		n := run(b, end, longestShape, isBase64URL)
		if n < 8 || !bytes.HasPrefix(b[end+n:], []byte(next)) {
			return false
		}
		end += n + len(next)
	}
	return run(b, end, 16, isBase64URL) == 16
}

// passwordInURL requires user:password@host. Placeholders of documentation and templates do not count.
func passwordInURL(b []byte, _, end int) bool {
	part := func(c byte) bool { return c > ' ' && c < 0x7f && strings.IndexByte(`/:@"'<>\`, c) < 0 }
	user := run(b, end, 128, part)
	if !bytes.HasPrefix(b[min(len(b), end+user):], []byte(":")) {
		return false
	}
	end += user + 1
	n := run(b, end, 128, part)
	return n > 0 && bytes.HasPrefix(b[end+n:], []byte("@")) && isValue(b[end:end+n]) && run(b, end+n+1, 1, isBase64URL) == 1
}
