package clusterdir

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/agent/operator"
)

func TestServerThatIsReceivingItsDataIsNotSaidToLackAShare(t *testing.T) {
	for err, want := range map[error]string{
		fmt.Errorf("unseal: %w", operator.ErrStillSealed): "prod-2 has enough shares",
		errors.New("the machine has changed"):             "prod-2 gets no share from you: the machine has changed.",
	} {
		if got := explainStillSealed("prod-2", err, "imagebuild unseal prod"); !strings.HasPrefix(got, want) {
			t.Errorf("after %q: %s", err, got)
		}
	}
}
