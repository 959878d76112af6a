package messages

import "errors"

// RememberParameters are those of [operator.Remember], whose result is an [unsealstate.State].
type RememberParameters struct {
	Share
	// Rekey is the id of the rekey that has made the share, and empty for the bootstrap.
	Rekey string `json:"rekey,omitempty"`
}

// maxRekeyID exceeds the length of the servers' nonces, which are UUIDs.
const maxRekeyID = 128

// Validate checks the parameters.
func (p RememberParameters) Validate() error {
	if len(p.Rekey) > maxRekeyID {
		return errors.New("the id of the rekey is too long")
	}
	return p.Share.Validate()
}
