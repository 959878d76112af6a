package scalinggroup

import (
	"context"
	"fmt"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// tokenAccount has a program that needs a token, and gives out a new one each time.
type tokenAccount struct {
	*fakeAccount
	issued int
}

func (a *tokenAccount) ProgramCredentials(context.Context) ([]string, error) {
	a.issued++
	return []string{fmt.Sprint("TOKEN=", a.issued)}, nil
}

func TestEachRunOfAScriptGetsANewLogin(t *testing.T) {
	s := newScene(t)
	s.useTerraform()
	must.NoError(t, s.do())
	p, _ := s.listen()
	p.account = &tokenAccount{fakeAccount: s.account}
	scripts := must.Get(p.rollout(t.Context()))
	for _, script := range []string{addScript, removeScript} {
		must.NoError(t, writeFile(s.run.Dir, script, []byte(`printf "[$TOKEN]" >>tokens`)))
	}
	var r rollout.Rollout
	r.ReplaceWith(scripts, func(ctx context.Context, argv, variables []string) error {
		return s.run.Execute(ctx, clusterdir.Command{Program: argv[0], Arguments: argv[1:], Environment: variables})
	})

	must.NoError(t, r.Add(t.Context(), 4))
	must.NoError(t, r.Replace(t.Context(), rollout.Member{}))
	must.NoError(t, p.refill(t.Context()))
	must.NoError(t, p.destroy(t.Context(), Machine{ID: "gone"}))
	if got := s.read("tokens"); got != "[1][2][3][4]" {
		t.Errorf("the scripts have got the tokens %s", got)
	}
}
