package bootstrap

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"filippo.io/age"
	"filippo.io/age/armor"

	"github.com/strongroom/strongroom/internal/base/agekey"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/vault"
)

// sealRoot encrypts the root token, which is saved on disk, to a new key on a tmpfs. Neither is enough alone, and a reboot deletes the key.
func sealRoot(keyPath string, token []byte) (string, error) {
	identity, err := agekey.Generate()
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(filepath.Dir(keyPath), 0o755); err != nil {
		return "", fmt.Errorf("cannot save the key of the root token: %w", err)
	}
	if err := atomicfile.WriteFile(keyPath, []byte(identity.String()+"\n"), 0o600); err != nil {
		return "", fmt.Errorf("cannot save the key of the root token: %w", err)
	}
	sealed, err := encrypt(identity.Recipient(), token)
	return string(sealed), err
}

// openRoot decrypts the output of sealRoot.
func openRoot(keyPath, sealed string) ([]byte, error) {
	content, err := text.ReadFile(keyPath)
	if err != nil {
		return nil, err
	}
	defer clear(content)
	identity, err := age.ParseX25519Identity(strings.TrimSpace(string(content)))
	if err != nil {
		return nil, errors.New("its key is damaged")
	}
	r, err := age.Decrypt(armor.NewReader(strings.NewReader(sealed)), identity)
	if err != nil {
		return nil, errors.New("its key does not match")
	}
	return io.ReadAll(r)
}

// encrypt encrypts with age, with ASCII armor.
func encrypt(to age.Recipient, secret []byte) ([]byte, error) {
	var out bytes.Buffer
	text := armor.NewWriter(&out)
	w, err := age.Encrypt(text, to)
	if err != nil {
		return nil, err
	}
	_, err = w.Write(secret)
	if err := errors.Join(err, w.Close(), text.Close()); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// announceInit keeps the root token of the following initialisation from raising an alert. A failure costs only that alert.
func (r *run) announceInit() {
	if r.InitPath == "" {
		return
	}
	if err := atomicfile.WriteFile(r.InitPath, nil, 0o644); err != nil {
		r.Print("the root token of this bootstrap will raise an alert: " + hints.Render(err))
	}
}

// rootToken returns the root token of this run, of an earlier one, or a new one from the key holders.
func (r *run) rootToken(ctx context.Context) ([]byte, error) {
	if len(r.root) > 0 {
		return r.root, nil
	}
	token, err := openRoot(r.KeyPath, r.state.Root)
	if err == nil {
		switch invalid := r.isRoot(ctx, token); {
		case invalid == nil:
			r.root = token
			return token, nil
		case vault.StatusCode(invalid) != http.StatusForbidden:
			return nil, fmt.Errorf("cannot look up the root token: %s", vault.Reason(invalid))
		}
	}
	if given := r.Token.Reveal(); len(given) > 0 {
		if err := r.isRoot(ctx, given); err != nil {
			return nil, hints.With(fmt.Errorf("credential %s: not a valid root token: %s", node.CredentialBootstrapToken, vault.Reason(err)), "generate a new one: vault operator generate-root")
		}
		r.root = append([]byte(nil), given...)
		return r.root, nil
	}
	if err == nil {
		err = errors.New("it was revoked")
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = errors.New("the machine has rebooted, which deletes its key")
	}
	return nil, hints.With(fmt.Errorf("the root token of this bootstrap is lost: %w", err),
		"have the key holders generate one (operator generate-root), and provide it as credential "+node.CredentialBootstrapToken+
			"; or, since this cluster is still empty, empty the sinks; then "+r.startAgain(r.state.ClusterID))
}

// isRoot checks that a token is valid and has the policy root.
func (r *run) isRoot(ctx context.Context, token []byte) error {
	about, err := r.lookup(ctx, token)
	if err == nil && !about.root() {
		err = errors.New("it does not have the policy root")
	}
	return err
}

// tokenInfo is the response of a token lookup.
type tokenInfo struct {
	Data struct {
		Accessor string   `json:"accessor"`
		Policies []string `json:"policies"`
	} `json:"data"`
}

func (a tokenInfo) root() bool {
	return slices.Contains(a.Data.Policies, "root")
}

func (r *run) lookup(ctx context.Context, token []byte) (tokenInfo, error) {
	var a tokenInfo
	err := r.Server.Read(ctx, "auth/token/lookup-self", token, &a)
	return a, err
}

// asRoot sends a request with the root token.
func (r *run) asRoot(ctx context.Context, method, path string, in, out any) error {
	token, err := r.rootToken(ctx)
	if err != nil {
		return err
	}
	err = r.Server.Do(ctx, vault.Request{Method: method, Path: path, Token: token, Body: in}, out)
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return awaited{fmt.Errorf("the server is too busy to answer: %s", vault.Reason(err))}
	case err != nil:
		return fmt.Errorf("%s: %s", path, vault.Reason(err))
	}
	return nil
}
