package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/cloud/discover"
	"github.com/strongroom/strongroom/internal/cloud/secretstore"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/bootstrap"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

func bootstrapCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "bootstrap",
		Short: "Initialise a new cluster",
		Long: `bootstrap initialises a new cluster on the node whose node.hcl has a bootstrap block. It

  - initialises the server, and delivers each unseal or recovery key share to its holder, encrypted
  - enables the audit devices and the cert auth method, and writes the policies
  - delivers a wrapped token to the provisioner, who sets up the rest
  - tests the login of the agents, configures autopilot, and revokes the root token

It prints and stores no secret in the clear. It does nothing if any member is initialised already. It refuses
if a snapshot sink contains backups of a cluster with this name, unless replaces in the bootstrap block lists
that cluster's id. It is safe to interrupt and run again. systemd runs it as hostcheck-bootstrap.service.

"imagebuild help new-cluster" documents the block, the steps, and what to do after a crash.`,
		Example: `  hostcheck bootstrap`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := confirm(cmd, planBootstrap); err != nil {
				return err
			}
			if err := runBootstrap(cmd.Context()); err != nil {
				return &exit{exitFail, err}
			}
			return nil
		},
	}
	return commandline.Changes(c, commandline.Change{
		What:      "this node's server: initialises a new cluster",
		RunByUnit: true,
	})
}

// isService reports whether systemd has started this process.
func isService() bool { return os.Getenv("SYSTEMD_EXEC_PID") == strconv.Itoa(os.Getpid()) }

// runBootstrap waits without a limit as a service. For a person or a script, a wait ends with an error.
func runBootstrap(ctx context.Context) error {
	if !isService() {
		return firstStart(ctx)
	}
	return bootstrap.Patiently(ctx, firstStart, func(line string) { fmt.Println(line) })
}

func firstStart(ctx context.Context) error {
	log := slog.New(hints.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	id, err := agent.AwaitIdentity(ctx, node.IdentityPath, func() {
		fmt.Println("waiting for hostcheck-configure.service to configure this node")
	})
	if err != nil {
		return err
	}
	if id.Bootstrap == nil {
		fmt.Println("node.hcl has no bootstrap block: nothing to do")
		return nil
	}
	own := thisNode(log)
	credentials := os.Getenv("CREDENTIALS_DIRECTORY")
	server, certificate := agent.LocalServer(id, own.serverAddr(), credentials)
	metadata := own.metadata(log)
	references := agent.ReferenceReader(id, credentials)
	references.Secret = secretstore.New(metadata).Read
	token, err := reference.ReadToken(credentials, node.CredentialBootstrapToken)
	if err != nil {
		return err
	}
	finder := &discover.Finder{Metadata: metadata}
	var locks bootstrap.LockStore
	if id.Bootstrap.LockStore != nil {
		if locks, err = bootstrap.OpenLockStore(*id.Bootstrap.LockStore, references, metadata); err != nil {
			return err
		}
	}
	var first func(context.Context) error
	var backups []snapshot.Sink
	if id.Snapshot != nil {
		if backups, err = snapshot.OpenSinks(id.Snapshot.Sinks, references, metadata); err != nil {
			return err
		}
		first = func(ctx context.Context) error { return takeSnapshot(ctx, false) }
	}
	verify := verifier()
	options := bootstrap.Options{
		Identity: id, Server: server, Product: own.server.ID, Certificate: certificate, Token: token,
		Others: func(ctx context.Context) (initialized []string, err error) {
			return cluster.Others(ctx, id, nil, finder.Find, certificate, agent.ClientCertificate)
		},
		Admit: agent.Admission(id, metadata),
		Verify: func(ctx context.Context) error {
			if err := verify(ctx, control.StageBoot); err != nil {
				return err
			}
			return verify(ctx, control.StageRun)
		},
		References: references, Clouds: bootstrap.Clouds(metadata), Snapshot: first, Backups: backups, StateDir: cluster.DefaultStateDir,
		Directory: node.BootstrapDirectory, KeyPath: bootstrap.KeyPath, LockPath: cluster.DefaultLockPath, LockStore: locks,
		InitPath: node.OwnInitPath, Print: func(line string) { fmt.Println(line) }, Now: time.Now, Limits: bootstrap.DefaultLimits,
	}
	if _, err := os.Stat(filepath.Join(node.OperatorDirectory, node.OperatorSettingsFile)); err == nil {
		options.Kept = keyshares.Kept("/")
		options.ReadKeys = readKeys
	}
	if bootedImage() {
		options.IsVolume = isVolume
	}
	return bootstrap.Run(ctx, options)
}

// bootedImage reports whether the root file system is an image under dm-verity, which has no shell.
func bootedImage() bool {
	arguments, _ := os.ReadFile("/proc/cmdline")
	return bytes.Contains(arguments, []byte("roothash="))
}

// isVolume reports whether a directory is on another file system than the node's state.
func isVolume(directory string) bool {
	var own, state syscall.Stat_t
	err := errors.Join(syscall.Stat(directory, &own), syscall.Stat(cluster.DefaultStateDir, &state))
	return err == nil && own.Dev != state.Dev
}

func readKeys(ctx context.Context) (raftdata.Keys, error) {
	// The unit does not depend on the socket, so nothing else may have started it.
	if err := (&agent.Systemd{}).Run(ctx, "hostcheck-raft.socket"); err != nil {
		return raftdata.Keys{}, err
	}
	state, err := raftdata.Call(ctx, raftdata.Socket, raftdata.Request{Step: raftdata.ReadKeys})
	return state.Keys, err
}
