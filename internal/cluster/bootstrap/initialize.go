package bootstrap

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/vault"
)

// secretBytes is a secret string of a response, in a buffer of its own that can be wiped.
type secretBytes []byte

// UnmarshalJSON accepts strings without escapes, which tokens and keys are.
func (h *secretBytes) UnmarshalJSON(b []byte) error {
	if len(b) < 2 || b[0] != '"' || b[len(b)-1] != '"' {
		return errors.New("secret in response: not a string")
	}
	for _, c := range b[1 : len(b)-1] {
		if c == '\\' || c < ' ' {
			return errors.New("secret in response: invalid character")
		}
	}
	*h = append([]byte(nil), b[1:len(b)-1]...)
	return nil
}

// initResponse is the response of sys/init.
type initResponse struct {
	Keys     []secretBytes `json:"keys_base64"`
	Recovery []secretBytes `json:"recovery_keys_base64"`
	Root     secretBytes   `json:"root_token"`
}

// initialize has the local server initialise the cluster, after it has checked that the cluster does not exist. The server returns the keys
// only once, so they are encrypted and saved before anything else happens.
func (r *run) initialize(ctx context.Context) error {
	own, err := r.awaitServer(ctx)
	if err != nil {
		return awaited{err}
	}
	switch {
	case r.state != nil && r.state.Answered:
		r.identifyStorage(ctx)
		return r.adopt(own)
	case own.Initialized && r.state == nil:
		return nothingToDo("the server is initialised already: nothing to do")
	case own.Initialized:
		return hints.With(errors.New("the server was initialised, but its response was lost: nobody has the keys of this cluster"), "the cluster is still empty: "+r.startAgain(own.ClusterID))
	}
	if err := r.awaitOthers(ctx); err != nil {
		return awaited{err}
	}
	// Retry: soon after a boot the clock may not be synchronised yet. The limit does not interrupt a verification, whose
	// digests the next process would have to begin again.
	if err := r.until(ctx, r.Limits.Others, func(context.Context) error { return r.verifyHost(ctx) }); err != nil {
		return err
	}
	if err := r.checkEarlier(ctx); err != nil {
		return err
	}
	if err := r.checkSinks(ctx); err != nil {
		return err
	}
	subject := validate.Node{Config: &node.Config{Identity: r.Identity}, Now: r.Now(),
		ServesShares: r.Kept != "", HasNoShell: r.IsVolume != nil, IsVolume: r.IsVolume}
	if err := subject.Refuses(validate.Bootstrap); err != nil {
		return err
	}
	if err := r.checkCertificate(); err != nil {
		return err
	}
	// The lock is for ever, and the checks above may have taken minutes.
	if err := r.admitted(ctx); err != nil {
		return awaited{err}
	}
	if err := r.claim(ctx); err != nil {
		return err
	}
	// Again: another node may have been faster.
	if err := r.checkOthers(ctx); err != nil {
		return err
	}
	r.state = &progress{NodeID: r.Identity.NodeID, Seal: own.Seal, Version: own.Version, Began: r.now()}
	if err := r.save(); err != nil {
		return err
	}
	if err := r.reached("initialize: about to"); err != nil {
		return err
	}
	response, err := r.initServer(ctx, own.Seal)
	if err != nil {
		return err
	}
	defer clear(response.Root)
	if err := r.reached("initialize: answered"); err != nil {
		return err
	}
	if err := r.saveKeys(response, own.Seal); err != nil {
		return err
	}
	r.identifyStorage(ctx)
	return nil
}

// checkCertificate checks that this node will be able to log in with its certificate.
func (r *run) checkCertificate() error {
	cert, err := r.Certificate()
	if err != nil {
		return err
	}
	var chain []*x509.Certificate
	for _, der := range cert.Certificate {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return err
		}
		chain = append(chain, c)
	}
	cas, err := certificates.Parse([]byte(r.Identity.CA))
	if err != nil {
		return fmt.Errorf("CA certificates of the cluster: %w", err)
	}
	return reference.CheckClient(chain, cas, r.Now())
}

// verifyHost verifies the host.
func (r *run) verifyHost(ctx context.Context) error {
	if err := r.Verify(ctx); err != nil {
		return hints.With(fmt.Errorf("this host does not pass verification: %w", err), cluster.FailedControlsHint)
	}
	return nil
}

// awaitServer waits until the local server responds.
func (r *run) awaitServer(ctx context.Context) (own cluster.ServerState, err error) {
	err = r.until(ctx, r.Limits.API, func(ctx context.Context) (err error) {
		if own, err = r.Server.State(ctx); err != nil {
			return hints.With(fmt.Errorf("the local server does not respond: %s", vault.Reason(err)), "check that the server's unit is running; imagebuild node logs, or journalctl, shows its log")
		}
		return nil
	})
	return own, err
}

// adopt resumes a run that was interrupted after the response of sys/init had been saved.
func (r *run) adopt(own cluster.ServerState) error {
	if !own.Initialized {
		return hints.With(errors.New("this node has initialised its server before, but the server's storage is empty: it was wiped or lost"),
			"the delivered shares are worthless: empty the sinks; then "+r.startAgain(r.state.ClusterID))
	}
	return nil
}

// shamir reports whether the shares are unseal keys. With any other seal they are recovery keys.
func shamir(seal string) bool { return seal == "shamir" }

func (r *run) initServer(ctx context.Context, seal string) (initResponse, error) {
	prefix := "recovery_"
	if shamir(seal) {
		prefix = "secret_"
	}
	request := map[string]any{prefix + "shares": len(r.config.Shares), prefix + "threshold": r.config.Threshold}
	if r.config.Shares[0].PGP != "" {
		var keys []string
		for _, s := range r.config.Shares {
			keys = append(keys, s.PGP)
		}
		request[map[bool]string{true: "pgp_keys", false: "recovery_pgp_keys"}[shamir(seal)]] = keys
	}
	r.announceInit()
	var raw json.RawMessage
	defer func() { clear(raw) }()
	if err := r.Server.Do(ctx, vault.Request{Method: http.MethodPut, Path: "sys/init", Body: request}, &raw); err != nil {
		if own, looked := r.Server.State(ctx); looked == nil && own.Initialized {
			return initResponse{}, hints.With(fmt.Errorf("the server was initialised, but its response was lost: %s", vault.Reason(err)), "the cluster is still empty: "+r.startAgain(own.ClusterID))
		}
		return initResponse{}, hints.With(fmt.Errorf("cannot initialise the server: %s", vault.Reason(err)), "if it is about a key, export one with an encryption subkey: gpg --export FINGERPRINT | base64 -w0")
	}
	var response initResponse
	if err := json.Unmarshal(raw, &response); err != nil {
		return initResponse{}, errors.New("cannot parse the server's response")
	}
	return response, nil
}

// saveKeys encrypts the keys and the root token of the response, and saves them.
func (r *run) saveKeys(response initResponse, seal string) error {
	keys := response.Recovery
	kind := keyshares.RecoveryKey
	if shamir(seal) {
		keys = response.Keys
		kind = keyshares.UnsealKey
	}
	defer func() {
		for _, k := range append(response.Keys, response.Recovery...) {
			if !shamir(seal) || r.config.Shares[0].Age == "" {
				clear(k)
			}
		}
	}()
	if len(keys) != len(r.config.Shares) || len(response.Root) == 0 {
		return fmt.Errorf("the server returned %d shares, want %d", len(keys), len(r.config.Shares))
	}
	for i, share := range r.config.Shares {
		e, err := r.envelope(kind, share, keys[i])
		if err != nil {
			return err
		}
		r.state.Envelopes = append(r.state.Envelopes, e)
		if shamir(seal) && share.Age != "" {
			r.plain = append(r.plain, keys[i])
		}
	}
	sealed, err := sealRoot(r.KeyPath, response.Root)
	if err != nil {
		return err
	}
	r.root = append([]byte(nil), response.Root...)
	r.state.Root, r.state.Answered = sealed, true
	return r.save()
}

// unseal waits until the server is unsealed and active. With seal shamir it unseals it, if this run still has the keys in memory; otherwise the key
// holders have to. Any other seal unseals by itself.
func (r *run) unseal(ctx context.Context) error {
	return r.until(ctx, r.Limits.Active, func(ctx context.Context) error {
		own, err := r.Server.State(ctx)
		switch {
		case err != nil:
			return fmt.Errorf("the local server does not respond any more: %s", vault.Reason(err))
		case own.Sealed && shamir(own.Seal) && len(r.plain) >= r.config.Threshold:
			for _, key := range r.plain[:r.config.Threshold] {
				if err := r.Server.Do(ctx, vault.Request{Method: http.MethodPut, Path: "sys/unseal", Body: map[string]string{"key": string(key)}}, nil); err != nil {
					return fmt.Errorf("cannot unseal: %s", vault.Reason(err))
				}
			}
			return errors.New("the server is unsealed, but not active yet")
		case own.Sealed && shamir(own.Seal):
			return hints.With(awaited{errors.New("the server is sealed")}, "unseal this node with the key shares (imagebuild unseal); the bootstrap then continues")
		case own.Sealed:
			return hints.With(fmt.Errorf("the server is sealed (%s)", own.Seal), "check that this node can reach the seal's KMS and may use its key; imagebuild node logs, or journalctl, shows the server's log")
		case !own.Active:
			return errors.New("the server is not active yet")
		}
		r.state.ClusterID, r.state.Version, r.state.Seal = own.ClusterID, own.Version, own.Seal
		return nil
	})
}
