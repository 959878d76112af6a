package resource

import (
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
)

// SelfUnseal requires that the node's TPM releases key shares that open the server's data, unless the seal needs none.
type SelfUnseal struct{}

func (s *SelfUnseal) Key() control.Key { return control.Key{Kind: "self_unseal", Name: "ready"} }

func (s *SelfUnseal) Validate() error { return nil }

// Render adds nothing: the key holders enrol the node.
func (s *SelfUnseal) Render(control.Profile) ([]overlay.Fragment, error) { return nil, nil }

func (s *SelfUnseal) Verify(_ context.Context, h host.Host, stage control.Stage) []control.Observation {
	if !stage.Runs() {
		return nil
	}
	const want = "able to unseal itself"
	o := effective(s.Key())
	state := unsealstate.Read(h.ReadFile)
	if state.Condition == unsealstate.Unknown {
		o.unknown(unsealstate.Path, want, errors.New(state.Reason))
	} else {
		o.none(unsealstate.Path, want, state.Obstacle())
	}
	return o.out
}
