package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/secretstore"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/addresstemplate"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/firewall"
	"github.com/strongroom/strongroom/internal/node/issue"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/vault/collector"
)

func configureCommand() *cobra.Command {
	var renew, network bool
	c := &cobra.Command{
		Use:   "configure",
		Short: "Write the server's configuration from node.hcl",
		Long: `configure reads node.hcl, fetches the certificates and secrets that it refers to, and writes:

  - the server's configuration and TLS files, below /run/vault or /run/openbao
  - the settings of the server's garbage collector, for this machine's memory
  - the address sets of the firewall
  - on the first boot, the node id

It looks for node.hcl in this order: the systemd credential strongroom.node.hcl, the user data of the
cloud instance, an HTTPS URL, and ` + node.ConfigPath + `.
systemd runs it as hostcheck-configure.service, before the gate, and runs it again until it succeeds.

With --renew it only fetches the certificates and secrets again. Valid new TLS material replaces the old,
and the running server reloads it. systemd runs this as hostcheck-renew.service, by a timer.

With --network it only writes the files for systemd-networkd and chrony, from the sources that need no
network. An immutable node runs this as hostcheck-network.service.

"imagebuild help node-config" documents node.hcl.`,
		Example: `  hostcheck configure
  hostcheck configure --renew      # what hostcheck-renew.timer runs`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			o, err := configureOptions()
			if err != nil {
				return &exit{exitFail, err}
			}
			if err := commandline.ConfirmPlan(cmd, planConfigure(o, renew, network)); err != nil {
				return &exit{exitFail, err}
			}
			if network {
				if err := configure.PrepareNetwork(cmd.Context(), o); err != nil {
					return &exit{exitFail, err}
				}
				return nil
			}
			if renew {
				return renewNode(cmd.Context(), o)
			}
			return configureNode(cmd.Context(), o)
		},
	}
	c.Flags().BoolVar(&renew, "renew", false, "only renew the TLS material and the secrets of the seal")
	c.Flags().BoolVar(&network, "network", false, "only write the configuration of the network, before it starts")
	c.MarkFlagsMutuallyExclusive("renew", "network")
	return commandline.Changes(c, commandline.Change{
		What:      "this machine: writes the server's configuration, its TLS files and the firewall's address sets",
		RunByUnit: true,
	})
}

func configureOptions() (configure.Options, error) {
	var none configure.Options
	h, err := host.Tree("/")
	if err != nil {
		return none, err
	}
	defer h.Close()
	b, _, err := loadBaseline(h, "")
	if err != nil {
		return none, err
	}
	baked, err := render.BakedFrom(b.Profile.Parameters)
	if err != nil {
		return none, err
	}
	product, err := server.Find(b.Profile.Server)
	if err != nil {
		return none, fmt.Errorf("cannot use the baseline: %w", err)
	}
	log := slog.New(hints.NewTextHandler(os.Stderr, nil))
	metadata := &cloud.Machine{Root: "/", MetadataEgress: baked.MetadataEgress, Log: log}
	issuer := issue.Client{
		Metadata: metadata,
		OnRetry:  func(err error) { log.Warn("cannot get the node's certificate yet, retrying", "error", err) },
		Now:      time.Now,
		Account:  issue.AccountPath,
	}
	var interfaces *configure.Interfaces
	if b.Profile.Layout == distribution.Immutable && b.Profile.Parameters[node.NetworkParameter] != "" {
		units := &agent.Systemd{}
		interfaces = &configure.Interfaces{Links: netconf.ReadLinks, Delete: netconf.DeleteLink, Start: units.Start, Restart: units.Restart}
		interfaces.Physical = b.Profile.Platform == "metal"
	}
	return configure.Options{
		Interfaces:  interfaces,
		Root:        "/",
		Credentials: os.Getenv("CREDENTIALS_DIRECTORY"),
		Server:      product,
		Baked:       baked,
		Memory:      func() uint64 { return memoryToTuneFor(b, product, log) },
		Firewall:    firewall.Nftables{},
		Accept:      configure.AcceptAddresses,
		Resolve:     addresstemplate.Resolver{Proc: "/proc"}.Resolve,
		Issue:       issuer.Certificate,
		Secret:      secretstore.New(metadata).Read,
		Now:         time.Now,
		Random:      rand.Reader,
		Log:         log,
	}, nil
}

// memoryToTuneFor returns the machine's memory, or 0 if a site control has sized the server's.
func memoryToTuneFor(b *baseline.Baseline, product server.Product, log *slog.Logger) uint64 {
	isSized, baselineErr := b.SizesMemoryOf(product.Unit)
	memory, machineErr := collector.MachineMemory()
	if err := errors.Join(baselineErr, machineErr); err != nil {
		log.Warn("cannot tune the server's garbage collector", "error", err)
		return 0
	}
	if isSized {
		return 0
	}
	return memory
}

func configureNode(ctx context.Context, o configure.Options) error {
	id, err := configure.RunAndRecord(ctx, o, extendTimeout)
	if err != nil {
		return &exit{exitFail, err}
	}
	fmt.Printf("configured node %s of cluster %s: api %s, cluster %s\n", id.NodeID, id.ClusterName, id.APIAddr, id.ClusterAddr)
	return nil
}

// extendTimeout asks systemd to wait for this unit's start from now on. Outside a unit, nobody listens.
func extendTimeout(d time.Duration) bool {
	sent, _ := daemon.SdNotify(false, fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", d.Microseconds()))
	return sent
}

// shipUnit ships the journal, in images with log shipping.
const shipUnit = "strongroom-ship.service"

func renewNode(ctx context.Context, o configure.Options) error {
	units := &agent.Systemd{}
	defer units.Close()
	defer configure.RefreshExpiry(ctx, o)
	done, err := configure.Renew(ctx, o, func(ctx context.Context) error { return units.Reload(ctx, o.Server.Unit) })
	if done.Logs {
		err = errors.Join(err, units.Restart(ctx, shipUnit))
	}
	if err != nil {
		return &exit{exitFail, err}
	}
	what := "TLS material unchanged"
	if done.TLS {
		what = "TLS material renewed"
	}
	if done.Seal {
		what += "; secrets of the seal renewed, effective when the server restarts"
	}
	fmt.Printf("%s; the node's certificate expires at %s\n", what, done.NotAfter.UTC().Format(time.RFC3339))
	return nil
}
