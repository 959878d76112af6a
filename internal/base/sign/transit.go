package sign

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/apiclient"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/signature"
)

// transitScheme is the prefix of a key in the transit engine of Vault or OpenBao: "vault:MOUNT/KEY".
const transitScheme = "vault:"

// transitTimeout is the timeout of each request.
const transitTimeout = 30 * time.Second

// transitKey is a version of a transit key. The client is configured by the environment variables of the vault command: VAULT_ADDR, VAULT_CACERT,
// VAULT_NAMESPACE and VAULT_TOKEN.
type transitKey struct {
	client      *vault.Client
	mount, name string
	version     int
	public      crypto.PublicKey
}

// IsTransit reports whether a reference is for a transit key.
func IsTransit(reference string) bool { return strings.HasPrefix(reference, transitScheme) }

// CheckTransit validates the syntax of such a reference without a request.
func CheckTransit(reference string) error {
	_, _, err := parseTransit(reference)
	return err
}

func parseTransit(reference string) (mount, name string, err error) {
	path, ok := strings.CutPrefix(reference, transitScheme)
	at := strings.LastIndexByte(path, '/')
	if !ok || at <= 0 || at == len(path)-1 || strings.Contains(path, "//") || strings.HasPrefix(path, "/") || strings.ContainsAny(path, "?#% ") {
		return "", "", hints.With(fmt.Errorf("invalid transit key %q", reference), "write vault:MOUNT/KEY, such as vault:transit/strongroom")
	}
	return path[:at], path[at+1:], nil
}

// openTransit opens the latest version of a key.
func openTransit(reference string) (*transitKey, error) {
	client, mount, name, keys, err := readTransit(reference)
	if err != nil {
		return nil, err
	}
	newest := slices.Max(slices.Collect(maps.Keys(keys)))
	return &transitKey{client: client, mount: mount, name: name, version: newest, public: keys[newest]}, nil
}

// TransitKeys returns the public keys of all available versions of a key, the latest first.
func TransitKeys(reference string) ([]crypto.PublicKey, error) {
	_, _, _, keys, err := readTransit(reference)
	if err != nil {
		return nil, err
	}
	var out []crypto.PublicKey
	for _, version := range slices.Backward(slices.Sorted(maps.Keys(keys))) {
		out = append(out, keys[version])
	}
	return out, nil
}

func readTransit(reference string) (client *vault.Client, mount, name string, keys map[int]crypto.PublicKey, err error) {
	mount, name, err = parseTransit(reference)
	if err != nil {
		return nil, "", "", nil, err
	}
	if client, err = apiclient.FromEnvironment(nil); err != nil {
		return nil, "", "", nil, fmt.Errorf("cannot read the key %s: %w", reference, err)
	}
	client.SetClientTimeout(transitTimeout)
	client.SetMaxRetries(2)
	if client.Token() == "" {
		return nil, "", "", nil, hints.With(fmt.Errorf("cannot read the key %s: no token", reference), "set VAULT_TOKEN")
	}
	ctx, cancel := context.WithTimeout(context.Background(), transitTimeout)
	defer cancel()
	secret, err := client.Logical().ReadWithContext(ctx, mount+"/keys/"+name)
	if err != nil {
		return nil, "", "", nil, fmt.Errorf("cannot read the key %s: %w", reference, err)
	}
	if secret == nil {
		return nil, "", "", nil, hints.With(fmt.Errorf("cannot read the key %s: not found on %s", reference, client.Address()), fmt.Sprintf("vault write %s/keys/%s type=ed25519", mount, name))
	}
	if keys, err = transitPublic(secret.Data); err != nil {
		return nil, "", "", nil, fmt.Errorf("cannot use the key %s: %w", reference, err)
	}
	return client, mount, name, keys, nil
}

// transitPublic returns the public keys from a response of transit/keys/NAME, by version.
func transitPublic(data map[string]any) (map[int]crypto.PublicKey, error) {
	kind, _ := data["type"].(string)
	if kind != "ed25519" && kind != "ecdsa-p256" {
		return nil, fmt.Errorf("unsupported type %q, want ed25519 or ecdsa-p256", kind)
	}
	if derived, _ := data["derived"].(bool); derived {
		return nil, errors.New("unsupported derived key: it has no public key")
	}
	versions, _ := data["keys"].(map[string]any)
	keys := map[int]crypto.PublicKey{}
	for number, value := range versions {
		version, err := strconv.Atoi(number)
		if err != nil {
			return nil, fmt.Errorf("invalid version %q", number)
		}
		fields, _ := value.(map[string]any)
		text, _ := fields["public_key"].(string)
		if kind == "ed25519" {
			raw, err := base64.StdEncoding.DecodeString(text)
			if err != nil || len(raw) != ed25519.PublicKeySize {
				return nil, fmt.Errorf("version %d: invalid Ed25519 public key", version)
			}
			keys[version] = ed25519.PublicKey(raw)
			continue
		}
		if keys[version], err = signature.ParsePublicKey([]byte(text)); err != nil {
			return nil, fmt.Errorf("version %d: %w", version, err)
		}
	}
	if len(keys) == 0 {
		return nil, errors.New("no public key")
	}
	return keys, nil
}

// Public returns the public key of the signing version.
func (k *transitKey) Public() crypto.PublicKey { return k.public }

// Sign signs with the server: the message itself with Ed25519, its SHA-256 with ECDSA.
func (k *transitKey) Sign(_ io.Reader, message []byte, opts crypto.SignerOpts) ([]byte, error) {
	request := map[string]any{"input": base64.StdEncoding.EncodeToString(message), "key_version": k.version}
	switch _, edwards := k.public.(ed25519.PublicKey); {
	case edwards && opts.HashFunc() != 0:
		return nil, errors.New("transit keys of type ed25519 sign messages, not digests")
	case !edwards && opts.HashFunc() != crypto.SHA256:
		return nil, errors.New("transit keys of type ecdsa-p256 sign SHA-256 digests only")
	case !edwards:
		request["prehashed"], request["hash_algorithm"], request["marshaling_algorithm"] = true, "sha2-256", "asn1"
	}
	ctx, cancel := context.WithTimeout(context.Background(), transitTimeout)
	defer cancel()
	secret, err := k.client.Logical().WriteWithContext(ctx, k.mount+"/sign/"+k.name, request)
	if err != nil {
		return nil, fmt.Errorf("cannot sign with transit key %s of %s: %w", k.name, k.mount, err)
	}
	var text string
	if secret != nil {
		text, _ = secret.Data["signature"].(string)
	}
	value, ok := strings.CutPrefix(text, "vault:v"+strconv.Itoa(k.version)+":")
	made, err := base64.StdEncoding.DecodeString(value)
	if !ok || err != nil {
		return nil, fmt.Errorf("cannot sign with transit key %s of %s: no signature of version %d in the response", k.name, k.mount, k.version)
	}
	return made, nil
}

// String returns the reference without the client, whose token must not get into logs.
func (k *transitKey) String() string { return transitScheme + k.mount + "/" + k.name }

// GoString is String.
func (k *transitKey) GoString() string { return k.String() }
