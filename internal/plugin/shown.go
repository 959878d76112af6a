package plugin

import (
	"context"

	packersdk "github.com/hashicorp/packer-plugin-sdk/packer"
	"github.com/zclconf/go-cty/cty"

	"github.com/strongroom/strongroom/internal/plugin/packer"
)

// These types apply [packer.Shown] to each error that a component returns over Packer's RPC.
type (
	shownBuilder       struct{ packersdk.Builder }
	shownProvisioner   struct{ packersdk.Provisioner }
	shownDatasource    struct{ packersdk.Datasource }
	shownPostProcessor struct{ packersdk.PostProcessor }
)

func (s shownBuilder) Prepare(raws ...any) ([]string, []string, error) {
	generated, warnings, err := s.Builder.Prepare(raws...)
	return generated, warnings, packer.Shown(err)
}

func (s shownBuilder) Run(ctx context.Context, ui packersdk.Ui, hook packersdk.Hook) (packersdk.Artifact, error) {
	artifact, err := s.Builder.Run(ctx, ui, hook)
	return artifact, packer.Shown(err)
}

func (s shownProvisioner) Prepare(raws ...any) error {
	return packer.Shown(s.Provisioner.Prepare(raws...))
}

func (s shownProvisioner) Provision(ctx context.Context, ui packersdk.Ui, comm packersdk.Communicator, data map[string]any) error {
	return packer.Shown(s.Provisioner.Provision(ctx, ui, comm, data))
}

func (s shownDatasource) Configure(raws ...any) error {
	return packer.Shown(s.Datasource.Configure(raws...))
}

func (s shownDatasource) Execute() (cty.Value, error) {
	value, err := s.Datasource.Execute()
	return value, packer.Shown(err)
}

func (s shownPostProcessor) Configure(raws ...any) error {
	return packer.Shown(s.PostProcessor.Configure(raws...))
}

func (s shownPostProcessor) PostProcess(ctx context.Context, ui packersdk.Ui, source packersdk.Artifact) (packersdk.Artifact, bool, bool, error) {
	artifact, keep, forceKeep, err := s.PostProcessor.PostProcess(ctx, ui, source)
	return artifact, keep, forceKeep, packer.Shown(err)
}
