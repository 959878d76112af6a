package main

import "context"

// awaitStop waits until systemd stops the unit, and returns a context for the work that follows. That work cannot be an
// ExecStop=, to which systemd gives no credentials.
func awaitStop(ctx context.Context) context.Context {
	<-ctx.Done()
	return context.WithoutCancel(ctx)
}
