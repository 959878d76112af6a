package main

import (
	"crypto"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/sign"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/node/validate"
)

type nodeSeedFlags struct {
	check               nodeCheckFlags
	output, key, format string
	credentials         []string
}

func newNodeSeedCommand() *cobra.Command {
	var f nodeSeedFlags
	var named []string
	c := &cobra.Command{
		Use:   "seed FILE --output SEED",
		Short: "Write a volume with node.hcl and credentials for one node",
		Long: `seed checks the node.hcl in FILE as "imagebuild node check" does, and writes it to an ISO 9660 volume with the label
cidata. Attach the volume to the node as a CD or as a disk, and leave it attached. The name - is standard input.

The volume is not encrypted, so only its owner may read the file. The same input gives the same bytes, unless a transit
key of the type ecdsa-p256 signs it. An image that was baked with the parameter seed_keys accepts only signed seeds.

With --format guestinfo, the volume is written as one line of text, for the key guestinfo.strongroom.seed of VMware or
for the user data on OpenStack's configuration drive. "imagebuild help seeds" has an example for each platform.`,
		Example: `  imagebuild node seed node.hcl --output vault-1.iso
  imagebuild node seed node.hcl --credential strongroom.tls.key=vault-1.key --output vault-1.iso
  imagebuild node seed node.hcl --credential vault-1/ --sign-key seed.key --image out/image --output vault-1.iso`,
		Args: func(c *cobra.Command, args []string) error {
			switch {
			case len(args)+len(named) != 1:
				return &usageError{c.CommandPath(), errors.New("name exactly one node.hcl")}
			case f.output == "" || f.output == "-":
				return &usageError{c.CommandPath(), errors.New("--output must name a file")}
			case f.format != "iso" && f.format != "guestinfo":
				return &usageError{c.CommandPath(), fmt.Errorf("--format must be iso or guestinfo, not %q", f.format)}
			case f.key == "" && c.Flags().Changed("sign-key"):
				return &usageError{c.CommandPath(), errors.New("--sign-key is empty")}
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error { return f.run(c, append(named, args...)[0]) },
	}
	f.check.profileFlags.register(c)
	for _, name := range []string{"controls", "node-config-ca", "waivers"} {
		c.Flags().Lookup(name).Hidden = true // they rarely affect node.hcl
	}
	c.Flags().StringVar(&f.check.image, "image", "", "check against the bake's output `DIR`, or against its manifest.json")
	c.Flags().StringArrayVar(&named, "node-config", nil, "the node.hcl in `FILE`; the same as the argument")
	c.Flags().StringVarP(&f.output, "output", "o", "", "write the seed to `FILE`")
	c.Flags().StringArrayVar(&f.credentials, "credential", nil,
		"add a credential as `NAME=FILE`, or a file or a directory of files that are named like credentials")
	c.Flags().StringVar(&f.key, "sign-key", "", "sign with the private `KEY` in a PEM file, or with vault:MOUNT/KEY")
	c.Flags().StringVar(&f.format, "format", "iso", "write the `FORMAT` iso or guestinfo")
	return c
}

func (f *nodeSeedFlags) run(c *cobra.Command, name string) error {
	image, err := f.check.target(c)
	if err != nil {
		return err
	}
	var content []byte
	if name == "-" {
		name = "standard input"
		content, err = text.ReadAll(c.InOrStdin(), node.MaxConfigSize)
	} else {
		content, err = text.ReadFileUpTo(name, node.MaxConfigSize)
	}
	if err != nil {
		return fmt.Errorf("cannot read node.hcl: %w", err)
	}
	image.Past = []validate.Phase{validate.Bootstrap} // checkFounder applies those rules
	image.Platform = ""                               // The seed brings the credentials.
	checked, err := validate.Check(name, content, image)
	if err != nil {
		return err
	}
	if checked.Valid {
		checked.Notices = append(checked.Notices, validate.Omissions(checked.Config, image)...)
	}
	printFindings(c, checked)
	if !checked.Valid {
		return fmt.Errorf("found %s, so no seed was written", page.Plural(len(checked.Mistakes), "mistake", "mistakes"))
	}
	files, inputs, err := seed.ReadCredentials(f.credentials)
	if err != nil {
		return err
	}
	if err := validate.CheckCredentials(checked.Config, files, time.Now()); err != nil {
		return fmt.Errorf("a node would refuse the credentials, so no seed was written: %w", err)
	}
	if err := checkFounder(c, image, checked, files); err != nil {
		return err
	}
	for _, input := range append(inputs, name, f.key) {
		in, _ := os.Stat(input)
		if out, _ := os.Stat(f.output); os.SameFile(in, out) {
			return &usageError{c.CommandPath(), fmt.Errorf("--output would replace the input %s", input)}
		}
	}
	var key crypto.Signer
	if f.key != "" {
		if key, err = sign.OpenKey(f.key); err != nil {
			return err
		}
	}
	if !image.Assumed {
		if err := seed.CheckSigner(key, image.Parameters); err != nil {
			return err
		}
	}
	for _, missing := range seed.Missing(checked.References, files) {
		c.PrintErrf("%s: notice: the seed does not contain the credential %s\n", page.Printable(name), missing)
	}
	files[seed.Config] = content
	written, err := seed.Image(files, key)
	if err != nil {
		return err
	}
	if f.format == "guestinfo" {
		written = seed.Text(written)
	}
	if err := atomicfile.WriteFile(f.output, written, 0o600, atomicfile.Durable); err != nil {
		return err
	}
	c.PrintErrf("wrote %s with node.hcl and %s\n", page.Printable(f.output),
		page.Plural(len(files)-1, "credential", "credentials"))
	return nil
}

// checkFounder applies the rules of the bootstrap. They stop only the seed of a node that cannot join, because any
// other seed may be for a cluster that exists.
func checkFounder(c *cobra.Command, image validate.Image, checked validate.Result, files map[string][]byte) error {
	err := validate.CheckFounder(image, checked.Config, files, time.Now())
	if err == nil {
		return nil
	}
	if !validate.MayJoin(checked.Config) {
		return fmt.Errorf("the node could not initialise its cluster, so no seed was written: %w", err)
	}
	c.PrintErrf("%s: notice: the node could not initialise a new cluster: %s\n", page.Printable(checked.File),
		page.PrintableLines(hints.Render(err)))
	return nil
}
