package imagelab

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/apiclient"
	"github.com/strongroom/strongroom/internal/base/freeport"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/vault/variables"
)

// Transit is a Vault server on the host that provides the transit seal. Its storage is in memory: when it ends, the cluster can no longer be
// unsealed.
type Transit struct {
	Address string // on the host's loopback
	Client  *vault.Client
	cancel  context.CancelFunc
	done    chan struct{}
	output  *bytes.Buffer // valid after done
}

const (
	TransitKey  = "lab"
	TransitPort = 8200 // on network.Host
	// transitPolicy is what a node needs for the seal.
	transitPolicy = `path "transit/encrypt/` + TransitKey + `" { capabilities = ["update"] }
path "transit/decrypt/` + TransitKey + `" { capabilities = ["update"] }
path "auth/token/renew-self" { capabilities = ["update"] }
path "auth/token/lookup-self" { capabilities = ["read"] }
`
)

// StartTransit starts the program, a Vault or an OpenBao, with its configuration in dir.
func StartTransit(ctx context.Context, dir, program string, authority *Authority) (*Transit, error) {
	var t *Transit
	err := freeport.Start(func(address string) (output string, err error) {
		t, err = startTransitAt(ctx, address, dir, program, authority)
		if err != nil {
			return hints.Render(err), err // The error quotes what a server has printed before it exited.
		}
		return "", nil
	})
	return t, err
}

func startTransitAt(ctx context.Context, address, dir, program string, authority *Authority) (_ *Transit, err error) {
	certificate, key, err := authority.IssueFor("host.lab")
	if err != nil {
		return nil, err
	}
	t := &Transit{Address: address, done: make(chan struct{}), output: &bytes.Buffer{}}
	configuration := fmt.Sprintf(`disable_mlock = true
storage "inmem" {}
listener "tcp" {
  address       = %q
  tls_cert_file = %q
  tls_key_file  = %q
}
`, t.Address, filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key"))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("set up the transit server: %w", err)
	}
	for name, content := range map[string][]byte{"tls.crt": certificate, "tls.key": key, "server.hcl": []byte(configuration)} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			return nil, fmt.Errorf("set up the transit server: %w", err)
		}
	}
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	t.cancel = cancel
	cmd := exec.CommandContext(running, program, "server", "-config="+filepath.Join(dir, "server.hcl"))
	cmd.Env = variables.ForServer(os.Environ(), configuration)
	cmd.Stdout, cmd.Stderr = t.output, t.output
	starting, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	if err := qemu.StartChild(cmd, func(error) {
		close(t.done)
		stop(fmt.Errorf("the server exited: %s", bytes.TrimSpace(t.output.Bytes())))
	}); err != nil {
		cancel()
		return nil, fmt.Errorf("start the transit server %s: %w", program, err)
	}
	defer func() {
		if err != nil {
			t.Close()
		}
	}()
	if t.Client, err = NewClient("https://"+t.Address, authority.ClientTLS()); err != nil {
		return nil, err
	}
	starting, cancel = context.WithTimeout(starting, time.Minute)
	defer cancel()
	if err := t.setUp(starting); err != nil {
		return nil, fmt.Errorf("set up the transit server: %w", err)
	}
	return t, nil
}

// NewClient makes a client without a token.
func NewClient(address string, trust *tls.Config) (*vault.Client, error) {
	client, err := apiclient.New(address, &http.Transport{TLSClientConfig: trust})
	if err != nil {
		return nil, err
	}
	client.SetClientTimeout(time.Minute)
	return client, nil
}

func (t *Transit) setUp(ctx context.Context) error {
	var initialised *vault.InitResponse
	if err := wait.Until(ctx, 50*time.Millisecond, func(ctx context.Context) (err error) {
		initialised, err = t.Client.Sys().InitWithContext(ctx, &vault.InitRequest{SecretShares: 1, SecretThreshold: 1})
		return err
	}); err != nil {
		return err
	}
	t.Client.SetToken(initialised.RootToken)
	if _, err := t.Client.Sys().UnsealWithContext(ctx, initialised.Keys[0]); err != nil {
		return err
	}
	if err := t.Client.Sys().MountWithContext(ctx, "transit", &vault.MountInput{Type: "transit"}); err != nil {
		return err
	}
	if _, err := t.Client.Logical().WriteWithContext(ctx, "transit/keys/"+TransitKey, nil); err != nil {
		return err
	}
	return t.Client.Sys().PutPolicyWithContext(ctx, "seal", transitPolicy)
}

// Token creates a node's token for the seal.
func (t *Transit) Token(ctx context.Context) (reference.Secret, error) {
	secret, err := t.Client.Auth().Token().CreateOrphanWithContext(ctx, &vault.TokenCreateRequest{
		Policies: []string{"seal"}, Period: "24h", NoDefaultPolicy: true, DisplayName: "seal",
	})
	if err != nil {
		return reference.Secret{}, fmt.Errorf("create a token for the transit seal: %w", err)
	}
	return reference.NewSecret([]byte(secret.Auth.ClientToken)), nil
}

// Block is the seal block of node.hcl.
func (t *Transit) Block() string {
	return fmt.Sprintf(`seal "transit" {
  address    = "https://host.lab:%d"
  key_name   = %q
  mount_path = "transit/"
  token      = "credential:%s"
  ca         = "credential:%s"
}
`, TransitPort, TransitKey, SealToken, SealCA)
}

// The credentials with a node's token for the seal, and with the seal's CA, which stays when the cluster's CA changes.
const (
	SealToken = "strongroom.seal.token"
	SealCA    = "strongroom.seal.ca"
)

// Close stops the server.
func (t *Transit) Close() error {
	t.cancel()
	<-t.done
	return nil
}
