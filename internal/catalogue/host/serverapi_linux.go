package host

import (
	"context"
	"slices"
)

// AuditDevices implements Host.
func (l *LiveHost) AuditDevices(ctx context.Context) ([]AuditDevice, error) {
	v, err := askAPI(ctx, l, "AuditDevices", (*API).auditDevicesInUse)
	return slices.Clone(v), err
}

// Tokens implements Host.
func (l *LiveHost) Tokens(ctx context.Context) (Tokens, error) {
	return askAPI(ctx, l, "Tokens", (*API).tokens)
}

// AuthMethods implements Host.
func (l *LiveHost) AuthMethods(ctx context.Context) ([]AuthMethod, error) {
	v, err := askAPI(ctx, l, "AuthMethods", spared("AuthMethods", (*API).authMethods))
	return slices.Clone(v), err
}

// Autopilot implements Host.
func (l *LiveHost) Autopilot(ctx context.Context) (Autopilot, error) {
	return askAPI(ctx, l, "Autopilot", spared("Autopilot", (*API).autopilot))
}

// askAPI asks once in a run.
func askAPI[T any](ctx context.Context, l *LiveHost, method string, ask func(*API, context.Context) (T, error)) (T, error) {
	var none T
	if !l.api.HasToken() {
		return none, ErrNoToken
	}
	m := keyed(l, l.answers, method)
	v, err := m.get(func() (any, error) {
		// A server that has been sealed since has no members' facts, whatever is remembered. One answer serves the run.
		if _, err := l.unsealed.get(func() (struct{}, error) { return struct{}{}, l.api.Unsealed(ctx) }); err != nil {
			return none, err
		}
		return ask(l.api, ctx)
	})
	if err != nil {
		return none, err
	}
	return v.(T), nil
}
