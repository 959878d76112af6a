package azure

import (
	"os"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform/scalinggroup"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestProviderNeverGetsBothSettingsForRegistrations(t *testing.T) {
	const older, newer = "ARM_SKIP_PROVIDER_REGISTRATION", "ARM_RESOURCE_PROVIDER_REGISTRATIONS"
	for _, c := range []struct{ arguments, older, newer, want string }{
		{want: newer + "=none"},
		{arguments: "# skip_provider_registration = true", want: newer + "=none"},
		{arguments: "skip_provider_registration = true"},
		{arguments: "alias = \"dns\"\nskip_provider_registration = true"},
		{arguments: `resource_provider_registrations = "core"`},
		{arguments: `resource_provider_registrations="none"`, older: "true", want: older + "=false"},
		{older: "true"},
		{newer: "core"},
	} {
		t.Setenv(older, c.older)
		t.Setenv(newer, c.newer)
		dir := clusterdir.Directory(t.TempDir())
		content := "provider \"azurerm\" {\n" + c.arguments + "\n}\n"
		must.NoError(t, os.WriteFile(dir.Path(scalinggroup.RootFile), []byte(content), 0o600))
		var root *scalinggroup.Root
		cloud := Platform()
		cloud.Account = func(read *scalinggroup.Root) scalinggroup.Account {
			root = read
			return open(read)
		}
		_, _ = cloud.Open(dir) // The root lacks the module, but it is read.
		if got := strings.Join(cloud.Environment(root), " "); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
