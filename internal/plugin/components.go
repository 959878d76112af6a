package plugin

import (
	sdk "github.com/hashicorp/packer-plugin-sdk/plugin"
	sdkversion "github.com/hashicorp/packer-plugin-sdk/version"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/plugin/builder"
	"github.com/strongroom/strongroom/internal/plugin/datasource"
	"github.com/strongroom/strongroom/internal/plugin/launchtemplate"
	"github.com/strongroom/strongroom/internal/plugin/metal"
	"github.com/strongroom/strongroom/internal/plugin/provisioner"
)

// Components are those of the plugin. A template names each with "strongroom-" in front.
func Components(version string) *sdk.Set {
	set := sdk.NewSet()
	set.SetVersion(sdkversion.NewRawVersion(version))
	set.RegisterBuilder("image", shownBuilder{&builder.Builder{Catalogue: hardening.Load, Version: version}})
	set.RegisterProvisioner("harden", shownProvisioner{&provisioner.Provisioner{Catalogue: hardening.Load}})
	set.RegisterDatasource("release", shownDatasource{&datasource.Datasource{}})
	set.RegisterPostProcessor("launch-template", shownPostProcessor{&launchtemplate.PostProcessor{}})
	set.RegisterPostProcessor("metal", shownPostProcessor{&metal.PostProcessor{Catalogue: hardening.Load}})
	return set
}
