package change

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"syscall"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node"
)

// generateRoot restarts the server with a configuration that allows generate-root without a token. The usual
// configuration is back as soon as the server has read it, so that no later start gets the exception.
func (o *operation) generateRoot(ctx context.Context, p messages.StopParameters) (string, error) {
	if err := o.notHeld(); err != nil {
		return "", err
	}
	err := o.cycle(ctx, p, func(ctx context.Context) error {
		err := o.steps(
			step{"mark the exception", func() error { return o.mark(node.GenerateRootPath) }},
			step{"change the configuration", func() error { return o.editConfig(o.Server.OpenGenerateRoot) }},
			o.starting(ctx),
		)
		if err != nil {
			err = errors.Join(err, o.remove(node.GenerateRootPath))
		}
		return errors.Join(err, o.closeGenerateRoot())
	})
	return "generate-root needs no token until the server restarts", err
}

func (n *Node) closeGenerateRoot() error {
	if err := n.editConfig(server.CloseGenerateRoot); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// editConfig changes the server's configuration, and keeps its owner and mode.
func (n *Node) editConfig(edit func([]byte) []byte) error {
	path := n.path(n.Server.Config)
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	content, err := os.ReadFile(path)
	if edited := edit(content); err == nil && !bytes.Equal(edited, content) {
		owner := info.Sys().(*syscall.Stat_t)
		err = atomicfile.WriteFile(path, edited, info.Mode().Perm(), atomicfile.Owner(int(owner.Uid), int(owner.Gid)))
	}
	return err
}
