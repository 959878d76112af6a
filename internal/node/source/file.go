package source

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
)

// file reads node.hcl from node.ConfigPath. Whoever can write it controls the node, so only root may.
func (s *Sources) file(context.Context) (Document, error) {
	path := s.path(node.ConfigPath)
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return Document{}, errNotFound
	}
	if err != nil {
		return Document{}, fmt.Errorf("cannot read node.hcl: %w", err)
	}
	invalid := func(what, hint string) (Document, error) {
		return Document{}, hints.With(fmt.Errorf("invalid %s: %s", node.ConfigPath, what), hint)
	}
	owner := ownerOf(info)
	switch {
	case !info.Mode().IsRegular():
		return invalid("not a regular file", "replace it by the file itself")
	case owner != uint32(os.Geteuid()):
		return invalid(fmt.Sprintf("owned by uid %d, want root", owner), "chown root "+node.ConfigPath)
	case info.Mode().Perm()&0o022 != 0:
		return invalid(fmt.Sprintf("writable by group or others (mode %04o)", info.Mode().Perm()), "chmod 0600 "+node.ConfigPath)
	}
	content, err := text.ReadFileUpTo(path, node.MaxConfigSize)
	if err != nil {
		return Document{}, fmt.Errorf("cannot read node.hcl: %w", err)
	}
	if len(bytes.TrimSpace(content)) == 0 {
		return invalid("empty file", "write node.hcl to it, or delete it")
	}
	return Document{node.ConfigPath, content}, nil
}
