package shareapi

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"os"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/pgpkey"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
)

func (s *step) keepShares(ctx context.Context, encrypted [][]byte) error {
	roster := s.running.For
	if len(encrypted) != len(roster.Holders) {
		return fmt.Errorf("the server has returned %d shares for %d holders", len(encrypted), len(roster.Holders))
	}
	present, err := s.readKeys(ctx)
	if err != nil {
		return err
	}
	if err := s.markUnproven(s.running.ID); err != nil {
		return err
	}
	for i, holder := range roster.Holders {
		e := keyshares.Envelope{What: "share " + holder.Name, Kind: keyshares.RecoveryKey, Recipient: holder.Key,
			Threshold: roster.Threshold, Shares: len(roster.Holders), Holders: roster.Holders, Replaces: present.Rekey}
		if s.shamir {
			e.Kind = keyshares.UnsealKey
		}
		if err := s.keepShare(e, encrypted[i]); err != nil {
			return err
		}
	}
	return nil
}

// keepShare gives a share the form of the bootstrap's.
func (s *step) keepShare(e keyshares.Envelope, encrypted []byte) error {
	inHex, err := s.decrypt(encrypted)
	if err != nil {
		return err
	}
	defer clear(inHex)
	raw, err := hex.AppendDecode(nil, inHex)
	if err != nil {
		return errors.New("the server has returned a share that is not hexadecimal")
	}
	defer clear(raw)
	share := base64.StdEncoding.AppendEncode(nil, raw)
	defer clear(share)
	return s.keep(e, share)
}

// keepToken revokes a token that cannot be kept.
func (s *step) keepToken(ctx context.Context, encoded string) error {
	encrypted, _ := base64.StdEncoding.DecodeString(encoded) // What is invalid fails to decrypt.
	token, err := s.decrypt(encrypted)
	if err != nil {
		return lostToken(err)
	}
	defer clear(token)
	owner := s.running.For.Holders[0]
	err = s.keep(keyshares.Envelope{What: "root-token " + owner.Name, Kind: keyshares.RootToken, Recipient: owner.Key}, token)
	if err == nil {
		return nil
	}
	if s.server.Write(ctx, "auth/token/revoke-self", token, struct{}{}, nil) != nil {
		return lostToken(err)
	}
	return hints.With(fmt.Errorf("the new root token was revoked: %w", err), roomHint)
}

func lostToken(err error) error {
	return hints.With(fmt.Errorf("the server has made a root token, which is lost: %w", err),
		"generate another one, and revoke the lost one; vault list auth/token/accessors leads to it")
}

const roomHint = "imagebuild node status shows the node's disks; after vault operator step-down, start again on another node"

// checkRoom makes sure that the node could keep a result, before the server makes one.
func (n *Node) checkRoom() error {
	probe := n.path(keyshares.KeptDirectory + "/probe")
	err := keyshares.Kept(n.Root).Make()
	if err == nil {
		err = atomicfile.WriteFile(probe, make([]byte, keyshares.MaxEnvelope), 0o600, atomicfile.Durable)
	}
	if err != nil {
		return operator.Errorf(operator.Refused, roomHint, "the active node could not keep the result: %w", err)
	}
	return os.Remove(probe)
}

// decrypt opens what the server has returned.
func (s *step) decrypt(encrypted []byte) ([]byte, error) {
	private, err := text.ReadFile(s.path(keyPath(s.purpose)))
	if err != nil {
		return nil, err
	}
	defer clear(private)
	return pgpkey.Decrypt(private, encrypted)
}

// keep saves a secret, encrypted to its owner.
func (s *step) keep(e keyshares.Envelope, secret []byte) error {
	e.Cluster = s.identity.ClusterName
	e.Node = s.identity.NodeID
	e.Ceremony = s.running.ID
	e.Made = now()
	e, err := e.Encrypt(secret)
	if err != nil {
		return err
	}
	if err := keyshares.Kept(s.Root).Put(e); err != nil {
		return err
	}
	return s.reached("kept a secret")
}
