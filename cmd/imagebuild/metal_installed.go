package main

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/harden"
	"github.com/strongroom/strongroom/internal/harden/answerfile"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/plugin/attributes"
)

// installedFlags are the flags of "metal" that describe a machine with the layout installed.
type installedFlags struct {
	profile                                      profileFlags
	key                                          keyFlags
	name, version, serverBinary, hostcheckBinary string
	source, proxy, nodeConfig                    string
	network                                      answerfile.Network
}

func (f *installedFlags) register(c *cobra.Command) {
	f.profile.registerWithoutLayout(c)
	f.key.register(c)
	c.Flags().StringVar(&f.nodeConfig, "node-config", "", "the machine's node.hcl: a `FILE`, or an HTTPS URL that the machine reads at each boot")
	c.Flags().StringVar(&f.source, "source", "", "URL of the packages: a mirror of Debian, or the BaseOS repository of the RHEL family")
	c.Flags().StringVar(&f.proxy, "proxy", "", "URL of a proxy for packages")
	c.Flags().StringVar(&f.network.Address, "address", "", "static IPv4 address with prefix length, such as 192.0.2.10/24 (default DHCP)")
	c.Flags().StringVar(&f.network.Gateway, "gateway", "", "default gateway")
	c.Flags().StringSliceVar(&f.network.Nameserver, "nameserver", nil, "DNS servers")
	c.Flags().StringVar(&f.name, "image-name", "strongroom", "IMAGE_ID in os-release")
	c.Flags().StringVar(&f.version, "image-version", "", "IMAGE_VERSION in os-release")
	c.Flags().StringVar(&f.serverBinary, "server", "", "the server's `PROGRAM`: vault or bao")
	c.Flags().StringVar(&f.hostcheckBinary, "hostcheck", "", "the hostcheck `PROGRAM` (default: the copy beside or inside imagebuild, or hostcheck in PATH)")
}

// config checks the command line, and returns what it says without reading a file.
func (f *installedFlags) config(shared metalFlags) (answerfile.Config, server.Product, error) {
	config := answerfile.Config{URL: shared.url, Disk: shared.disk, Overwrite: shared.eraseDisk, Source: f.source, Proxy: f.proxy}
	product, err := server.Find(strings.SplitN(f.profile.Profile, "/", 2)[0])
	if err != nil {
		return config, product, err
	}
	config.Data = product.Data
	config.Audit = product.Audit
	config.Distribution, err = distribution.Find(distribution.Installed, f.profile.Distribution)
	if err != nil {
		return config, product, err
	}
	if f.serverBinary == "" || f.version == "" {
		return config, product, errors.New("--server and --image-version are required")
	}
	if f.network.Address != "" || f.network.Gateway != "" || len(f.network.Nameserver) > 0 {
		config.Network = &f.network
	}
	err = config.Complete()
	return config, product, err
}

// write writes the files with which the distribution's installer installs and hardens its own system.
func (f *installedFlags) write(c *cobra.Command, shared metalFlags) error {
	config, product, err := f.config(shared)
	if err != nil {
		return err
	}
	f.profile.Layout = distribution.Installed
	if f.hostcheckBinary, err = attributes.FindHostcheck(f.hostcheckBinary); err != nil {
		return hints.With(err, "--hostcheck PATH")
	}
	if err := attributes.CheckHostcheck(f.hostcheckBinary); err != nil {
		return err
	}
	if err := atomicfile.CheckDirectory(shared.output); err != nil {
		return err
	}
	if shared.ca != "" {
		if config.CA, err = answerfile.ReadCA(shared.ca); err != nil {
			return fmt.Errorf("--ca: %w", err)
		}
	}
	programs := []image.Binary{{Source: f.serverBinary, Path: product.Binary}, {Source: f.hostcheckBinary, Path: "/usr/bin/hostcheck"}}
	signer, err := f.key.signer(c)
	if err != nil {
		return err
	}
	measured, err := image.InspectBinaries(programs)
	if err != nil {
		return err
	}
	if f.profile.Parameters == nil {
		f.profile.Parameters = map[string]string{}
	}
	f.profile.Parameters["server_sha256"], f.profile.Parameters["hostcheck_sha256"] = measured[0].SHA256, measured[1].SHA256
	f.profile.Parameters[image.LinkingParameter] = image.Linking(f.serverBinary)
	b, _, err := f.profile.compile(c)
	if err != nil {
		return err
	}
	notices, err := config.UseNodeConfig(f.nodeConfig, b.Profile)
	if err != nil {
		return fmt.Errorf("--node-config: %w", err)
	}
	for _, notice := range notices {
		c.PrintErrln("notice: " + notice)
	}
	stated, err := b.Digest()
	if err != nil {
		return err
	}
	bundle, err := answerfile.Make(config, harden.Spec{
		Overlay:  func(distribution.Distribution) (*overlay.Tree, error) { return b.Overlay() },
		Programs: programs, Accounts: []string{product.Account}, Name: f.name, Version: f.version, Log: slog.New(slog.DiscardHandler),
	}, stated)
	if err != nil {
		return err
	}
	if signer != nil {
		if err := bundle.Sign(signer); err != nil {
			return err
		}
	}
	files, err := answerfile.Write(shared.output, bundle)
	if err != nil {
		return fmt.Errorf("write the bundle: %w", err)
	}
	_, err = fmt.Fprintf(c.OutOrStdout(), "%s for %s, and %d more files\n", files[0], config.Distribution.Name, len(files)-1)
	return err
}
