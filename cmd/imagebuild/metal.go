package main

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/harden"
	"github.com/strongroom/strongroom/internal/harden/answerfile"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/plugin/attributes"
)

func newMetalCommand() *cobra.Command {
	var (
		flags                                                    profileFlags
		key                                                      keyFlags
		output, ca, name, version, serverBinary, hostcheckBinary string
		config                                                   answerfile.Config
		network                                                  answerfile.Network
	)
	c := &cobra.Command{
		Use:   "metal",
		Short: "Write an unattended installation of a node on a physical machine",
		Long: `metal prepares the unattended installation of a node on a physical machine. It writes a directory that you serve over
HTTPS, which contains:

  - the installer's configuration: a preseed file for Debian, a kickstart file for the RHEL family, or an
    autoinstall file for Ubuntu
  - the script that hardens the machine at the end of the installation
  - the overlay, the programs, and a manifest of all files

With --sign-key, it also writes a detached OpenPGP signature of the manifest (manifest.json.sig), which gpgv can verify.`,
		Example: `  imagebuild metal --distribution debian/trixie --url https://srv.example/node \
    --disk /dev/disk/by-id/ata-SERIAL --server /usr/local/bin/vault --image-version 1.4.0
  imagebuild metal check preseed.cfg`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			flags.Layout = distribution.Installed
			d, err := distribution.Find(distribution.Installed, flags.Distribution)
			if err != nil {
				return &usageError{c.CommandPath(), err}
			}
			product, err := server.Find(strings.SplitN(flags.Profile, "/", 2)[0])
			if err != nil {
				return &usageError{c.CommandPath(), err}
			}
			if serverBinary == "" || version == "" {
				return &usageError{c.CommandPath(), errors.New("--server and --image-version are required")}
			}
			if hostcheckBinary, err = attributes.FindHostcheck(hostcheckBinary); err != nil {
				return hints.With(err, "--hostcheck PATH")
			}
			if err := attributes.CheckHostcheck(hostcheckBinary); err != nil {
				return err
			}
			if err := atomicfile.CheckDirectory(output); err != nil {
				return err
			}
			if ca != "" {
				if config.CA, err = answerfile.ReadCA(ca); err != nil {
					return fmt.Errorf("--ca: %w", err)
				}
			}
			if network.Address != "" || network.Gateway != "" || len(network.Nameserver) > 0 {
				config.Network = &network
			}
			config.Distribution, config.Data, config.Audit = d, product.Data, product.Audit
			programs := []image.Binary{{Source: serverBinary, Path: product.Binary}, {Source: hostcheckBinary, Path: "/usr/bin/hostcheck"}}
			signer, err := key.signer(c)
			if err != nil {
				return err
			}
			measured, err := image.InspectBinaries(programs)
			if err != nil {
				return err
			}
			if flags.Parameters == nil {
				flags.Parameters = map[string]string{}
			}
			flags.Parameters["server_sha256"], flags.Parameters["hostcheck_sha256"] = measured[0].SHA256, measured[1].SHA256
			flags.Parameters[image.LinkingParameter] = image.Linking(serverBinary)
			b, _, err := flags.compile(c)
			if err != nil {
				return err
			}
			stated, err := b.Digest()
			if err != nil {
				return err
			}
			bundle, err := answerfile.Make(config, harden.Spec{
				Overlay:  func(distribution.Distribution) (*overlay.Tree, error) { return b.Overlay() },
				Programs: programs, Accounts: []string{product.Account}, Name: name, Version: version, Log: slog.New(slog.DiscardHandler),
			}, stated)
			if err != nil {
				return err
			}
			if signer != nil {
				if err := bundle.Sign(signer); err != nil {
					return err
				}
			}
			files, err := answerfile.Write(output, bundle)
			if err != nil {
				return fmt.Errorf("write the bundle: %w", err)
			}
			_, err = fmt.Fprintf(c.OutOrStdout(), "%s for %s, and %d more files\n", files[0], d.Name, len(files)-1)
			return err
		},
	}
	c.AddCommand(newMetalCheckCommand())
	flags.register(c)
	_ = c.Flags().MarkDeprecated("layout", "the layout of these machines is always installed") // fails for a flag that is not there
	key.register(c)
	c.Flags().StringVarP(&output, "output", "o", "metal", "`DIR` to write")
	c.Flags().StringVar(&config.URL, "url", "", "URL that the directory will be served at: https://host/path")
	c.Flags().StringVar(&ca, "ca", "", "PEM `FILE` with the CA certificates for --url (default: the CAs that the installer trusts)")
	c.Flags().StringVar(&config.Disk, "disk", "", "the disk to install on: /dev/disk/by-id/NAME")
	c.Flags().BoolVar(&config.Overwrite, "erase-disk", false, "install on the disk even if it is not empty")
	commandline.Renamed(c, "overwrite", "erase-disk")
	c.Flags().StringVar(&config.Source, "source", "", "URL of the packages: a mirror of Debian, or the BaseOS repository of the RHEL family")
	c.Flags().StringVar(&config.Proxy, "proxy", "", "URL of a proxy for packages")
	c.Flags().StringVar(&network.Address, "address", "", "static IPv4 address with prefix length, such as 192.0.2.10/24 (default DHCP)")
	c.Flags().StringVar(&network.Gateway, "gateway", "", "default gateway")
	c.Flags().StringSliceVar(&network.Nameserver, "nameserver", nil, "DNS servers")
	c.Flags().StringVar(&name, "image-name", "strongroom", "IMAGE_ID in os-release")
	c.Flags().StringVar(&version, "image-version", "", "IMAGE_VERSION in os-release")
	c.Flags().StringVar(&serverBinary, "server", "", "the server's `PROGRAM`: vault or bao")
	c.Flags().StringVar(&hostcheckBinary, "hostcheck", "", "the hostcheck `PROGRAM` (default: the copy beside or inside imagebuild, or hostcheck in PATH)")
	return c
}

func newMetalCheckCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "check FILE...",
		Short: "Check kickstart, preseed and autoinstall files strictly",
		Long: `check rejects installer configurations that could fail silently or leave a machine open:
unknown keys, a way to log in, an unspecified disk, a download without HTTPS or without a
check of its SHA-256, and a command whose failure is ignored. It reads each file as its
installer does; "imagebuild help kickstart" has the rules.`,
		Example: `  imagebuild metal check ks.cfg preseed.cfg user-data`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return &usageError{c.CommandPath(), errors.New("want at least one file")}
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			var wrong []error
			for _, name := range args {
				wrong = append(wrong, answerfile.CheckFile(name))
			}
			return errors.Join(wrong...)
		},
	}
}
