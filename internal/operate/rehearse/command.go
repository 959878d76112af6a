package rehearse

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/vault/variables"
)

// Command is a shell command in which the server's own client reads from a backup.
type Command struct {
	Line           string
	Stdin          io.Reader
	Stdout, Stderr io.Writer
}

// hangUpPatience is how long a command may take to end after an interruption.
const hangUpPatience = 2 * time.Second

var clientOf = map[string]string{"vault": "vault", "openbao": "bao"}

// runCommand opens the backup, runs the command, and closes the backup.
func (r *run) runCommand(ctx context.Context) error {
	opening, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	if err := r.prepare(opening); err != nil {
		return err
	}
	defer r.server.stop()
	if err := r.restoreAsStandby(opening); err != nil {
		return err
	}
	if err := r.activateInIsolation(opening); err != nil {
		return err
	}
	login, err := r.login(opening)
	if err != nil {
		return err
	}
	connection, disconnect, err := r.server.connectUser()
	if err != nil {
		return err
	}
	defer disconnect()

	r.Print("the backup is open until the command ends; what you write to it is lost, and no audit log records what you read")
	err = r.Command.run(ctx, r.server, append(connection, login...))
	r.server.stop()
	r.Print("the backup is closed")
	return err
}

// login returns the variables with the command's token.
func (r *run) login(ctx context.Context) ([]string, error) {
	token, err := r.server.generateRootToken(ctx, r.UnsealKeys)
	if _, lacksShares := errors.AsType[*tooFewShares](err); lacksShares {
		r.Print("the server has made NO ROOT TOKEN, so use a token or a password that the backup contains: " + hints.Render(hints.With(err, sharesHint)))
		return variables.Tokens(os.Environ()), nil
	}
	if err != nil {
		return nil, fmt.Errorf("generate a root token of the temporary server: %w", err)
	}
	return []string{"VAULT_TOKEN=" + string(token.Reveal())}, nil
}

// connectUser relays a socket, which only this user can reach, to the isolated server. It returns the variables for a client.
func (s *server) connectUser() (connection []string, disconnect func(), err error) {
	folder, err := s.temporary.Make("", "strongroom-")
	if err != nil {
		return nil, nil, err
	}
	if err := os.Symlink(s.program, filepath.Join(folder, clientOf[s.product])); err != nil {
		return nil, nil, err
	}
	socket := filepath.Join(folder, "api")
	listener, err := net.Listen("unix", socket)
	if err != nil {
		return nil, nil, hints.With(err, "set TMPDIR to a folder with a shorter path")
	}
	go relay(listener, func() (net.Conn, error) { return s.dial(context.Background(), "tcp", "") })
	path := folder + string(os.PathListSeparator) + os.Getenv("PATH")
	return []string{"VAULT_ADDR=unix://" + socket, "PATH=" + path}, func() { listener.Close() }, nil
}

func (c *Command) run(ctx context.Context, s *server, connection []string) error {
	ctx, cancel := s.alive(ctx)
	defer cancel()
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", c.Line)
	cmd.Env = append(variables.WithoutConnection(os.Environ()), connection...)
	cmd.Stdin = c.Stdin
	cmd.Stdout = c.Stdout
	cmd.Stderr = c.Stderr
	cmd.WaitDelay = hangUpPatience
	hangUpWithCaller(cmd)
	err := cmd.Run()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err != nil {
		return fmt.Errorf("the command has failed: %w", err)
	}
	return nil
}
