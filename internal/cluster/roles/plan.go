package roles

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/vault"
)

// Plan is what a command would change. The cluster works after each of its changes, so that it can be interrupted.
type Plan struct {
	Changes []Change `json:"changes"`
	Notes   []string `json:"notes"` // what is left alone, and what the user has to make sure of
}

// Change is one write.
type Change struct {
	Object string `json:"object"` // "role admins"
	Action string `json:"action"` // "create"
	do     func(context.Context, API) error
}

func (p *Plan) add(object, action string, do func(context.Context, API) error) {
	p.Changes = append(p.Changes, Change{object, action, do})
}

func (p *Plan) note(format string, args ...any) {
	p.Notes = append(p.Notes, fmt.Sprintf(format, args...))
}

// Apply makes the changes in their order.
func (p Plan) Apply(ctx context.Context, api API) error {
	for i, c := range p.Changes {
		if err := c.do(ctx, api); err != nil {
			hint := "run the command again; it makes only the changes that are left"
			if vault.StatusCode(err) == http.StatusForbidden {
				hint = "run the command again with a root token: see imagebuild help root-token"
			}
			return hints.With(fmt.Errorf("%s: %w (%d of %d changes were made)", c.Object, err, i, len(p.Changes)), hint)
		}
	}
	return nil
}

func write(path string, body map[string]any) func(context.Context, API) error {
	return func(ctx context.Context, api API) error { return api(ctx, http.MethodPost, path, body, nil) }
}

// update sets some fields of a role. The server keeps the others, which is checked.
func update(mount string, planned Role, fields map[string]any) func(context.Context, API) error {
	return func(ctx context.Context, api API) error {
		path := rolePath(mount, planned.Name)
		var before, after struct{ Data map[string]any }
		if err := api(ctx, http.MethodGet, path, nil, &before); err != nil {
			return err
		}
		if before.Data["certificate"] != planned.text {
			return fmt.Errorf("somebody else has changed its certificates since the plan was made")
		}
		if err := api(ctx, http.MethodPost, path, fields, nil); err != nil {
			return err
		}
		if err := api(ctx, http.MethodGet, path, nil, &after); err != nil {
			return err
		}
		if after.Data["certificate"] != fields["certificate"] {
			return fmt.Errorf("the server has stored other certificates than were written")
		}
		for _, name := range slices.Sorted(maps.Keys(before.Data)) {
			if _, set := fields[name]; !set && !reflect.DeepEqual(before.Data[name], after.Data[name]) {
				return fmt.Errorf("%s has changed too, from %v to %v", name, before.Data[name], after.Data[name])
			}
		}
		return nil
	}
}
