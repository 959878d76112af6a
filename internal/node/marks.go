package node

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/node/credential"
)

// Operations leave these files. The marks are empty, so that they can be created on a full disk. The controls in
// hardening/operations.yaml report them.
const (
	// HeldPath closes the gate, because the node's Raft data is being recovered, or was left out of a recovery.
	HeldPath = "/var/lib/hostcheck/held"
	// ResetPath closes the gate while the node's data is being destroyed.
	ResetPath = "/var/lib/hostcheck/resetting"
	// GenerateRootPath exists while the server allows generate-root without a token. systemd removes it when the
	// server stops.
	GenerateRootPath = "/run/hostcheck/generate-root"
	// OwnInitPath is written just before the bootstrap or a restore initialises the server. Its time identifies their root token.
	OwnInitPath = "/run/hostcheck/own-init"
	// RecoveryModePath exists while the server runs in recovery mode. systemd removes it when the server stops.
	RecoveryModePath = "/run/hostcheck/recovery-mode"
	// KeptConfigPath contains a node.hcl that is used instead of the source's, until the source changes.
	KeptConfigPath = "/var/lib/hostcheck/kept-config.json"
	// IgnoredConfigPath exists while the node cannot tell the file at KeptConfigPath from a planted one.
	IgnoredConfigPath = "/run/hostcheck/kept-config-ignored"
	// ReloadTrialPath exists until a reload has been kept or taken back.
	ReloadTrialPath = "/run/hostcheck/trial.json"
	// SeedExposedPath exists while the move of the seed's secrets to the encrypted store waits, or after it has failed.
	SeedExposedPath = "/run/hostcheck/seed-exposed"
)

const (
	// KeptNotice is the notice for [KeptConfigPath]. A client recognises it.
	KeptNotice = "a reload has kept a node.hcl, which is used instead of the source's until the source changes"
	// IgnoredNotice is the notice for [IgnoredConfigPath], and replaces KeptNotice. A client recognises it too, so
	// its text must not change.
	IgnoredNotice = "a kept node.hcl could not be verified, and is not in use: " +
		"send the file again with this release's imagebuild node reload --node-config, or discard it with --from-source"
	// ReloadNotice is the notice for [ReloadTrialPath]. A client recognises it too.
	ReloadNotice = "a reload has not finished, so the node may still return to its previous node.hcl"
	// GenerateRootNotice is the notice for [GenerateRootPath]. A client recognises it too.
	GenerateRootNotice = "generate-root needs no token until the server restarts"
	// KeptRemedy ends the doubt about a kept node.hcl.
	KeptRemedy = "send the file again with imagebuild node reload --node-config, " +
		"or discard it with imagebuild node reload --from-source"
)

// Notices returns a sentence for each file that an operation has left below root, which is "/" on a node.
func Notices(root string) []string {
	var out []string
	for _, mark := range []struct{ path, notice string }{
		{HeldPath, "a recovery keeps the server down: run imagebuild node recover"},
		{ResetPath, "a reset has not finished: run imagebuild node reset"},
		{GenerateRootPath, GenerateRootNotice},
		{RecoveryModePath, "the server runs in recovery mode until it restarts"},
		{ReloadTrialPath, ReloadNotice},
		{KeptConfigPath, KeptNotice},
		{IgnoredConfigPath, IgnoredNotice},
		{SeedExposedPath, "secrets are still readable on the seed's partition: imagebuild node logs --unit " +
			"strongroom-seed-move.service shows why, and the next start of the server tries to move them again"},
	} {
		if _, err := os.Lstat(filepath.Join(root, mark.path)); err == nil {
			out = append(out, mark.notice)
		}
	}
	if slices.Contains(out, IgnoredNotice) {
		out = slices.DeleteFunc(out, func(notice string) bool { return notice == KeptNotice })
	}
	return append(out, credential.ReadState(root).Notices()...)
}
