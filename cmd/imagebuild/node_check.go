package main

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/operate/rollout"
)

type nodeCheckFlags struct {
	profileFlags
	image  string
	quiet  bool
	format *string
}

func newNodeCheckCommand() *cobra.Command {
	var f nodeCheckFlags
	var named []string
	c := &cobra.Command{
		Use:   "check FILE...",
		Short: "Validate node.hcl, and print the server's configuration",
		Long: `check reads each FILE as a node would, and reports every mistake with its line. For a valid file, it prints the
configuration that the node would give its server. It runs on Linux, macOS and Windows. The name - is standard input.

With --image, it also checks that the file fits that image: its ports, the bounds of the server's settings, its plugins,
its server, its encryption, and the release that baked it. Only the image's manifest.json is needed. Before the bake,
describe the image with --profile and --set. With neither --image nor --set, a setting that needs a
parameter of the bake is only a notice.

The command reads no certificates or secrets, and connects to nothing. Templates in addresses are printed as they are
written, and the node's id as NODE-ID. The exit status is 1 if a file has a mistake.`,
		Example: `  imagebuild node check node.hcl
  imagebuild node check node.hcl --image out/image
  imagebuild node check --profile openbao/metal --set max_lease_ttl=768h --quiet nodes/*.hcl
  terraform output -raw node_hcl | imagebuild node check -`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args)+len(named) == 0 {
				return &usageError{c.CommandPath(), errors.New("name at least one node.hcl")}
			}
			return nil
		},
		RunE: func(c *cobra.Command, files []string) error {
			image, err := f.target(c)
			if err != nil {
				return err
			}
			var results []validate.Result
			for _, name := range append(named, files...) {
				r, err := checkNodeFile(c.InOrStdin(), name, image)
				if err != nil {
					return err
				}
				results = append(results, r)
			}
			return f.print(c, results, image)
		},
	}
	f.profileFlags.register(c)
	for _, name := range []string{"controls", "node-config-ca", "waivers"} {
		c.Flags().Lookup(name).Hidden = true // they rarely affect node.hcl
	}
	c.Flags().StringVar(&f.image, "image", "", "check against the bake's output `DIR`, or against its manifest.json")
	c.Flags().StringArrayVar(&named, "node-config", nil, "the node.hcl in `FILE`; the same as an argument")
	c.Flags().BoolVarP(&f.quiet, "quiet", "q", false, "print only mistakes and notices")
	f.format = formatFlag(c, textOrJSON)
	return c
}

func (f *nodeCheckFlags) target(c *cobra.Command) (image validate.Image, err error) {
	if !c.Flags().Changed("image") {
		b, _, err := f.compile(c)
		if err != nil {
			return image, err
		}
		image.Parameters, image.Assumed = b.Profile.Parameters, !c.Flags().Changed("set")
		image.Level = feature.Current
		image.Platform = b.Profile.Platform
		image.Installed = b.Profile.Layout == distribution.Installed
		image.SinkVolume = validate.SinkVolumeIn(b.Controls)
		image.Server, err = server.Find(b.Profile.Server)
		return image, err
	}
	if f.image == "" {
		return image, &usageError{c.CommandPath(), errors.New("--image is empty")}
	}
	if slices.ContainsFunc([]string{"profile", "layout", "distribution", "set"}, c.Flags().Changed) {
		return image, &usageError{c.CommandPath(), errors.New("--image already determines the profile and its parameters")}
	}
	image, _, err = bakedImage(f.image)
	if err != nil {
		return image, err
	}
	return image, image.Level.Check("the image")
}

// bakedImage reads the manifest of a bake, given by its name or its directory.
func bakedImage(name string) (image validate.Image, rootHash string, err error) {
	t, err := rollout.ReadBaked(name, nil)
	if err != nil {
		return image, "", err
	}
	if len(t.Parameters) == 0 {
		return image, "", hints.With(fmt.Errorf("the manifest of %s does not list the parameters of its bake", name),
			"bake the image again, or describe it to imagebuild node check with --profile and --set")
	}
	image, err = t.Image()
	return image, t.Root, err
}

// checkNodeFile treats a file that cannot be read as one with a mistake, so that the others are still checked.
func checkNodeFile(stdin io.Reader, name string, image validate.Image) (validate.Result, error) {
	var content []byte
	var err error
	if name == "-" {
		name = "standard input"
		content, err = text.ReadAll(stdin, node.MaxConfigSize)
	} else {
		content, err = text.ReadFileUpTo(name, node.MaxConfigSize)
	}
	if err != nil {
		return validate.Result{File: name, Mistakes: []validate.Finding{{Message: hints.Render(err)}}, Notices: []validate.Finding{}}, nil
	}
	r, err := validate.Check(name, content, image)
	if r.Valid {
		r.Notices = append(r.Notices, validate.Omissions(r.Config, image)...)
	}
	return r, err
}

func (f *nodeCheckFlags) print(c *cobra.Command, results []validate.Result, image validate.Image) error {
	mistakes := 0
	for _, r := range results {
		mistakes += len(r.Mistakes)
		if *f.format == commandline.JSON {
			continue
		}
		printFindings(c, r)
		if !r.Valid || f.quiet {
			continue
		}
		if len(results) > 1 {
			fmt.Fprintf(c.OutOrStdout(), "# %s\n", page.Printable(r.File))
		}
		fmt.Fprint(c.OutOrStdout(), r.ServerConfig)
		c.PrintErrln(page.Printable(r.File) + " is valid. The node must be able to read:")
		for _, reference := range r.References {
			c.PrintErrln("  " + page.Printable(string(reference)))
		}
	}
	if *f.format == commandline.JSON {
		document := map[string]any{"schema": "strongroom.node-check/v1", "files": results}
		if err := commandline.WriteJSON(c.OutOrStdout(), document); err != nil {
			return err
		}
	}
	if mistakes == 0 {
		return nil
	}
	summary := "found " + page.Plural(mistakes, "mistake", "mistakes")
	if image.Assumed && !c.Flags().Changed("profile") {
		summary += ", assuming the default image for Vault; describe another one with --image, or with --profile and --set"
	}
	return errors.New(summary)
}

func printFindings(c *cobra.Command, r validate.Result) {
	for _, mistake := range r.Mistakes {
		c.PrintErrln(mistake.Text(r.File))
	}
	for _, notice := range r.Notices {
		notice.Message = "notice: " + notice.Message
		c.PrintErrln(notice.Text(r.File))
	}
}
