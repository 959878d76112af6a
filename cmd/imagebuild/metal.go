package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/harden/answerfile"
	"github.com/strongroom/strongroom/internal/image/carrier"
)

// metalFlags are the flags of "metal" that apply to both layouts.
type metalFlags struct {
	output, url, ca, disk string
	eraseDisk             bool
}

// imageFlags are the flags of "metal" that apply only to a baked image.
type imageFlags struct{ seed, callback string }

// The flags that "metal IMAGE" takes. All others describe the layout installed.
var (
	sharedMetalFlags = []string{"output", "url", "ca", "disk"}
	imageMetalFlags  = []string{"seed", "callback"}
)

func newMetalCommand() *cobra.Command {
	var (
		shared    metalFlags
		baked     imageFlags
		installed installedFlags
	)
	c := &cobra.Command{
		Use:   "metal [IMAGE] --url URL",
		Short: "Write a kickstart, preseed or autoinstall file that installs a node",
		Long: `metal writes answer files, and what they download, to a directory that you serve at --url.

With IMAGE, the output directory of a bake, they install that immutable image. Anaconda, Debian's installer or Ubuntu's
only carries it: an early script verifies each download by its SHA-256, writes the image to an empty disk, and restarts
the machine. The same files serve all machines. This way takes --url, --output, --disk, --ca, --seed and --callback.

Without IMAGE, the distribution's installer installs its own system, which a script then hardens and verifies. With
--sign-key, metal also writes a detached OpenPGP signature of that directory's manifest, which gpgv can verify.

"imagebuild help kickstart" describes both ways.`,
		Example: `  imagebuild metal out/image --url https://srv.example/node --output node
  imagebuild metal out/image --url http://srv.example/node --disk size:900GB-1TB --callback '<%= foreman_url("built") %>'
  imagebuild metal --distribution debian/trixie --url https://srv.example/node \
    --disk /dev/disk/by-id/ata-SERIAL --server /usr/local/bin/vault --image-version 1.4.0 --node-config node.hcl
  imagebuild metal check preseed.cfg`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) > 1 && commandline.Resembles(args[0], "check") {
				return cobra.NoArgs(c, args) // which suggests the command
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return installed.write(c, shared)
			}
			return baked.write(c, args[0], shared)
		},
	}
	c.AddCommand(newMetalCheckCommand())
	installed.register(c)
	checkFlags(c, func(c *cobra.Command, args []string) error {
		if err := checkMetalCall(c, args, shared); err != nil || len(args) > 0 {
			return err
		}
		_, _, err := installed.config(shared)
		return err
	})
	c.Flags().StringVarP(&shared.output, "output", "o", "metal", "`DIR` to write")
	c.Flags().StringVar(&shared.url, "url", "", "`URL` that the directory will be served at: https://host/path")
	c.Flags().StringVar(&shared.ca, "ca", "", "PEM `FILE` with the CA certificates for --url and --callback (default: the CAs that the installer trusts)")
	c.Flags().StringVar(&shared.disk, "disk", "",
		"the `DISK` to install on: /dev/disk/by-id/NAME, or with IMAGE size:FROM-TO (default with IMAGE: the only disk that is large enough)")
	c.Flags().BoolVar(&shared.eraseDisk, "erase-disk", false, "install on the disk even if it is not empty")
	c.Flags().StringVar(&baked.seed, "seed", "", "with IMAGE, put this `SEED` without secrets on each disk (default: node.hcl comes from DHCP option 224)")
	c.Flags().StringVar(&baked.callback, "callback", "", "with IMAGE, request this `URL` when the installation has finished")
	return c
}

// checkMetalCall refuses the flags of the other layout, which would have no effect.
func checkMetalCall(c *cobra.Command, args []string, shared metalFlags) error {
	var ofImage, ofInstalled []string
	c.Flags().Visit(func(f *pflag.Flag) {
		switch {
		case slices.Contains(imageMetalFlags, f.Name):
			ofImage = append(ofImage, "--"+f.Name)
		case !slices.Contains(sharedMetalFlags, f.Name) && c.InheritedFlags().Lookup(f.Name) == nil:
			ofInstalled = append(ofInstalled, "--"+f.Name)
		}
	})
	switch {
	case len(args) > 1:
		return errors.New("name only one image")
	case len(args) == 0 && len(ofInstalled) == 0:
		return errors.New("name the output directory of a bake, such as out/image")
	case len(args) == 0 && len(ofImage) > 0:
		return fmt.Errorf("%s: only for a baked image, so name its directory", strings.Join(ofImage, ", "))
	case len(args) == 1 && shared.eraseDisk:
		return hints.With(errors.New("--erase-disk: an image is installed only to an empty disk"), "see imagebuild help erase-disk")
	case len(args) == 1 && len(ofInstalled) > 0:
		return hints.With(fmt.Errorf("%s: not for a baked image", strings.Join(ofInstalled, ", ")),
			"the image's template decides its content, and node.hcl comes from DHCP or --seed: see imagebuild help kickstart")
	case shared.url == "":
		return errors.New("--url is required")
	}
	return nil
}

// write writes the files with which a distribution's installer installs a baked image.
func (f imageFlags) write(c *cobra.Command, image string, shared metalFlags) error {
	config := carrier.Config{Image: image, Output: shared.output, URL: shared.url, Disk: shared.disk, Seed: f.seed, Callback: f.callback}
	if shared.ca != "" {
		authorities, err := answerfile.ReadCA(shared.ca)
		if err != nil {
			return fmt.Errorf("--ca: %w", err)
		}
		config.CA = authorities
	}
	result, err := carrier.Write(c.Context(), config)
	if err != nil {
		return err
	}
	if !result.Configurable {
		c.PrintErrln("notice: each machine will need a medium with node.hcl, unless you pass --seed or bake with node_config_ca")
	}
	if !result.Upgradable {
		c.PrintErrln("notice: the machines cannot be upgraded in place, unless you bake with the blocks slots and signing")
	}
	_, err = fmt.Fprintf(c.OutOrStdout(), "%s, %s and %s in %s install %s\n",
		carrier.Kickstart, carrier.Preseed, carrier.Autoinstall, page.Printable(shared.output), result.Title)
	return err
}
