//go:build boot

package boot

import (
	"strings"
	"testing"

	vault "github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/image"
)

// examplePlugin is tools/vault-plugin-example in the images of these tests.
var examplePlugin = plugins.Plugin{Type: "secret", Name: "example", Version: "v1.0.0", Command: "example-v1.0.0"}

// bakeExample returns a build of the example plugin as a program of an image, and adds it to the image's parameters.
func bakeExample(source string, product server.Product, parameters map[string]string) (image.Binary, error) {
	binary := image.Binary{Source: source, Path: examplePlugin.Path(product), Readable: true}
	measured, err := image.InspectBinaries([]image.Binary{binary})
	if err != nil {
		return binary, err
	}
	plugin := examplePlugin
	plugin.SHA256 = measured[0].SHA256
	parameters[plugins.Parameter] = plugins.Format([]plugins.Plugin{plugin})
	if image.Linking(source) == image.Dynamic {
		parameters[image.LinkingParameter] = image.Dynamic
	}
	return binary, nil
}

// bakedExample returns the example plugin, as a node's report lists it.
func bakedExample(t *testing.T, document *report.Document) plugins.Plugin {
	t.Helper()
	list, err := plugins.Of(document.Profile.Parameters)
	if err != nil || len(list) != 1 {
		t.Fatalf("the report lists the plugins %v: %v", list, err)
	}
	return list[0]
}

// useExample registers the example plugin as the manual does, and mounts it at first and second.
func useExample(t *testing.T, client *vault.Client, p plugins.Plugin) {
	t.Helper()
	if err := client.Sys().RegisterPluginWithContext(t.Context(), &vault.RegisterPluginInput{
		Name: p.Name, Type: vault.PluginTypeSecrets, Version: p.Version, Command: p.Command, SHA256: p.SHA256,
	}); err != nil {
		t.Fatalf("register the plugin: %v", err)
	}
	for _, mount := range []string{"first", "second"} {
		input := &vault.MountInput{Type: p.Name, Config: vault.MountConfigInput{PluginVersion: p.Version}}
		if err := client.Sys().MountWithContext(t.Context(), mount, input); err != nil {
			t.Fatalf("mount the plugin: %v", err)
		}
		if _, err := client.Logical().WriteWithContext(t.Context(), mount+"/notes/a", map[string]any{"text": mount}); err != nil {
			t.Fatal(err)
		}
		if got := readField(t, client, mount+"/notes/a", "text"); got != mount {
			t.Errorf("%s/notes/a is %q", mount, got)
		}
	}
	first, second := readField(t, client, "first/process", "pid"), readField(t, client, "second/process", "pid")
	if first != second {
		t.Errorf("the mounts are served by the processes %s and %s, want one for both", first, second)
	}
	if group := readField(t, client, "first/process", "cgroup"); !strings.Contains(group, "/vault.service") {
		t.Errorf("the plugin runs in the control group %q", group)
	}
	status := readField(t, client, "first/process", "status")
	for _, want := range []string{"NoNewPrivs:\t1", "Seccomp:\t2"} {
		if !strings.Contains(status, want) {
			t.Errorf("the status of the plugin's process lacks %q:\n%s", want, status)
		}
	}
	if result := readField(t, client, "first/child", "result"); !strings.HasSuffix(result, "permission denied") {
		t.Errorf("the plugin has tried to start another program: %s; want permission denied", result)
	}
	t.Logf("plugin %s serves two mounts from process %s", p, first)
}
