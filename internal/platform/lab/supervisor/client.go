package supervisor

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"syscall"
	"time"
)

// Command prepares the background process, which gets no signals of the terminal. It outlives its caller, so the
// environment must not contain a token.
func Command(argv, environment []string) *exec.Cmd {
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = environment
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	return cmd
}

// Send sends a request to the supervisor of a state directory.
func Send(ctx context.Context, dir string, r Request) (Reply, error) {
	conn, err := dial(dir)
	if err != nil {
		return Reply{}, err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.SetDeadline(time.Now()) })
	defer stop()
	if err := json.NewEncoder(conn).Encode(withEarlierFields(r)); err != nil {
		return Reply{}, fmt.Errorf("connect to the lab: %w", err)
	}
	var last Reply
	err = json.NewDecoder(conn).Decode(&last)
	if ctx.Err() != nil {
		return Reply{}, context.Cause(ctx)
	}
	if err != nil {
		return Reply{}, fmt.Errorf("the lab is down: %w", err)
	}
	return last, cmp.Or(last.err(), checkUnderstood(r.Verb, last))
}

func (r Reply) err() error {
	if r.Error == "" {
		return nil
	}
	return errors.New(r.Error)
}
