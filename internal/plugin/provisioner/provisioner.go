// Package provisioner is the provisioner strongroom-harden. internal/harden does the work.
package provisioner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/hcl/v2/hcldec"
	packersdk "github.com/hashicorp/packer-plugin-sdk/packer"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/harden"
	"github.com/strongroom/strongroom/internal/plugin/attributes"
	"github.com/strongroom/strongroom/internal/plugin/packer"
)

// Provisioner is strongroom-harden: it hardens the machine of any builder over its communicator.
type Provisioner struct {
	// Catalogue loads the hardening catalogue. It must be pure: Prepare calls it.
	Catalogue func() (*baseline.Catalogue, error)

	config Config
}

var _ packersdk.Provisioner = (*Provisioner)(nil)

// ConfigSpec describes the block `provisioner "strongroom-harden"`.
func (p *Provisioner) ConfigSpec() hcldec.ObjectSpec { return p.config.FlatMapstructure().HCL2Spec() }

// Prepare reads the configuration and reports all errors at once. It reads the template and the files of site_controls, waivers and node_config_ca, accesses
// nothing else, and may be called any number of times.
func (p *Provisioner) Prepare(raws ...any) error {
	p.config = Config{}
	if err := p.config.decode(raws...); err != nil {
		return err
	}
	return p.config.check(p.Catalogue)
}

// Provision hardens the machine. The last part, such as removing SSH, happens when the builder shuts the machine down.
func (p *Provisioner) Provision(ctx context.Context, ui packersdk.Ui, comm packersdk.Communicator, _ map[string]any) error {
	if comm == nil {
		return errors.New("the builder has no communicator: strongroom-harden requires ssh")
	}
	// The report comes last, when the machine is hardened already.
	if err := atomicfile.CheckBeside(placeReport(p.config.Report, p.config.PackerBuildName)); err != nil {
		return fmt.Errorf("report: %w", err)
	}
	if err := p.config.HashPrograms(ctx); err != nil {
		return err
	}
	key, err := p.config.Signing.OpenKey()
	if err != nil {
		return err
	}
	var stated attributes.Compiled
	result, err := harden.Harden(ctx, machine{comm}, harden.Spec{
		Overlay: func(d distribution.Distribution) (_ *overlay.Tree, err error) {
			if stated, err = p.config.state(p.Catalogue, d); err != nil {
				return nil, err
			}
			for _, notice := range stated.Notices {
				ui.Say("Warning: " + notice)
			}
			if key == nil {
				return stated.Overlay, nil
			}
			return stated.Overlay, baseline.Sign(stated.Overlay, key)
		},
		Programs: p.config.Programs(),
		Accounts: []string{p.config.Server().Account},
		Name:     p.config.ImageName,
		Version:  p.config.ImageVersion,
		Execute:  p.config.execute,
		Folder:   p.config.RemoteFolder,
		Log:      packer.Logger(ui),
	}, func(report []byte) error {
		file := placeReport(p.config.Report, p.config.PackerBuildName)
		if err := writeReport(file, report); err != nil {
			return err
		}
		ui.Say("Report: " + file)
		return packer.PrintReport(ui, "the machine", report, stated.Digest)
	})
	if failure, ok := errors.AsType[*harden.Failure](err); ok {
		ui.Error("State of the machine: " + failure.State)
	}
	if ctx.Err() != nil {
		return errors.New("the provisioner was cancelled")
	}
	if err != nil {
		return err
	}
	ui.Say(fmt.Sprintf("The machine is hardened (%s). Its shutdown removes SSH, the account that Packer uses, keys and traces of the build: no later provisioner may reboot it.", result.Distribution.Name))
	return nil
}

// state compiles the baseline for the distribution of the machine.
func (c *Config) state(load func() (*baseline.Catalogue, error), d distribution.Distribution) (attributes.Compiled, error) {
	var wrong packer.Errors
	stated := c.Compile(load, distribution.Installed, d.ID, &wrong)
	if err := wrong.Err(); err != nil {
		return attributes.Compiled{}, err
	}
	return stated, nil
}

// defaultReport is the default of the attribute report.
func defaultReport(build string) string { return build + "-report.json" }

// placeReport puts a report with the default name into the directory of the artifact, if the builder made one.
func placeReport(file, build string) string {
	output := "output-" + build
	if info, err := os.Stat(output); file == defaultReport(build) && err == nil && info.IsDir() {
		return filepath.Join(output, file)
	}
	return file
}

func writeReport(file string, report []byte) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return fmt.Errorf("report: %w", err)
	}
	if err := atomicfile.WriteFile(file, report, 0o644); err != nil {
		return fmt.Errorf("report: %w", err)
	}
	return nil
}
