package scalinggroup

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/preflight/account"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// fullAccount is a checker that always fails, and names the store.
type fullAccount struct {
	Network string `json:"network"`
	Restore bool   `json:"restore"`
}

func (*fullAccount) Validate(account.Scope) error { return nil }

func (*fullAccount) Check(_ context.Context, s *account.Session) {
	s.Fail("quota", errors.New("no room for "+s.Store), "")
	if s.CreatesStore {
		s.Fail("store", errors.New("cannot create the store"), "")
	}
}

// checkFullAccount returns what the check has said, and its result.
func (s *scene) checkFullAccount() (string, error) {
	p, said := s.listen()
	p.cloud.Check.New = func() account.Checker { return &fullAccount{} }
	p.cloud.StoreArgument = "name"
	err := p.checkAccount(s.t.Context())
	return said.String(), err
}

func TestAccountIsCheckedWheneverAFurtherMachineMayStart(t *testing.T) {
	s := newCluster(t, "a1", "b1", "c1")
	must.Get(s.checkFullAccount())

	s.edit("first", "second")
	if said := must.Get(s.checkFullAccount()); !strings.Contains(said, "warning: ") || !strings.Contains(said, "no room for prod") {
		t.Errorf("after a change of the root: got %q", said)
	}

	s.start("a2", "b2")
	if said := must.Get(s.checkFullAccount()); said != "" {
		t.Errorf("for a group that shrinks: got %q", said)
	}

	s.run.Image.RootHash = "next"
	_, err := s.checkFullAccount()
	expectError(t, err, "no room for prod")
}

func TestCreationOfTheStoreIsCheckedOnlyUntilItExists(t *testing.T) {
	s := newScene(t)
	if _, err := s.checkFullAccount(); err == nil || strings.Contains(hints.Render(err), "cannot create the store") {
		t.Errorf("with a store: got %v", err)
	}
	s.account.notes = nil
	_, err := s.checkFullAccount()
	expectError(t, err, "cannot create the store")
}

func TestCheckNamesTheArgumentsThatItCannotRead(t *testing.T) {
	for value, isNamed := range map[string]bool{`"second"`: false, "null": false, "local.network": true, "var.network": true, `file("a")`: true} {
		s := newScene(t)
		s.edit(`"first"`, value)
		said, _ := s.checkFullAccount()
		if strings.Contains(said, "not checked: network") != isNamed || strings.Contains(said, "restore") {
			t.Errorf("%s: got %q", value, said)
		}
	}
}
