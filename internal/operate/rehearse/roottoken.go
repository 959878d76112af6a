package rehearse

import (
	"context"
	"crypto/subtle"
	"encoding/base64"
	"errors"

	"github.com/strongroom/strongroom/internal/node/reference"
)

// generateRootToken makes a token that exists only in this server's storage.
func (s *server) generateRootToken(ctx context.Context, shares []reference.Secret) (reference.Secret, error) {
	var none reference.Secret
	sys := s.client.Sys()
	seal, err := sys.SealStatusWithContext(ctx)
	if err != nil {
		return none, err
	}
	if len(shares) < seal.T {
		return none, &tooFewShares{len(shares), seal.T}
	}
	attempt, err := sys.GenerateRootInitWithContext(ctx, "", "")
	if err != nil {
		return none, err
	}
	progress := attempt
	for _, share := range shares {
		progress, err = sys.GenerateRootUpdateWithContext(ctx, string(share.Reveal()), attempt.Nonce)
		if err != nil {
			return none, err
		}
		if progress.Complete {
			return decodeToken(progress.EncodedToken, attempt.OTP)
		}
	}
	return none, &tooFewShares{progress.Progress, progress.Required}
}

func decodeToken(encoded, pad string) (reference.Secret, error) {
	token, err := base64.RawStdEncoding.DecodeString(encoded)
	if err != nil || len(token) != len(pad) {
		return reference.Secret{}, errors.New("the token does not fit its one-time password")
	}
	subtle.XORBytes(token, token, []byte(pad))
	return reference.NewSecret(token), nil
}
