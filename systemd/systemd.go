// Package systemd embeds the unit files and related configuration that are copied to nodes unchanged. Files below usr
// are on every node. A leading directory restricts its files to a server (vault, openbao), a platform (metal, container),
// a layout (sealed, which is the stored value of the immutable layout, or installed), a family of distributions
// (debian, rhel), encrypted or unencrypted data partitions (encrypted, clear), log shipping (ships), two slots
// (slots) or unsealing by the TPM (remembers), and is not part of the path on the node. A file X.symlink contains
// the target of the symbolic link X, and a
// file X.copy names a directory beside it whose files are also put into X. Settings that belong to a control are not
// here: the control renders them as drop-ins.
package systemd

import "embed"

// Files contains these directories.
//
//go:embed all:usr all:vault all:openbao all:sealed all:debian all:rhel all:container
var Files embed.FS
