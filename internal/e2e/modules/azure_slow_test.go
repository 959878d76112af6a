//go:build slow

package modules_test

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v9"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/terraform"
)

var azure = mockedCloud{name: "azure", provider: "azurerm", adapt: forCondaForge}

// forCondaForge adapts a workspace to the providers of conda-forge. It has no azapi, so each scale set becomes a terraform_data
// with the same arguments, and their list a data source that the tests override. Its azurerm is of version 4, in which a DNS
// record names its zone in two parts.
func forCondaForge(w *terraform.Workspace) {
	edits := [][2]string{
		{`(?s)    azapi = \{.*?\n    \}\n|(mock_)?provider "azapi" \{[^}]*\}`, ``},
		{`(?s)(resource "azapi_resource" "nodes" \{)(.*?)\n  identity \{(.*?)(\n  (lifecycle|depends_on) )`,
			"${1}\ninput = {${2}\nidentity = {${3}\n}${4}"},
		{`(?s)data "azapi_resource_list" ("\w+" \{\n.*?\n).*?\n\}`, "data \"terraform_remote_state\" ${1}backend = \"local\"\n}"},
		{`azapi_resource_list`, `terraform_remote_state`},
		{`(scale_sets\[0\]\.|values = \{ )output\b`, `${1}outputs`},
		{`azapi_resource`, `terraform_data`},
		{`("hashicorp/azurerm"\s+version = )"~> 5\.\d+"`, `${1}"~> 4.0"`},
		{`private_dns_zone_id = (.+)`, "zone_name = basename(${1})\nresource_group_name = split(\"/\", ${1})[4]"},
	}
	err := filepath.WalkDir(filepath.Join(w.Dir, "..", ".."), func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !strings.Contains(entry.Name(), ".tf") || !entry.Type().IsRegular() {
			return err
		}
		text := must.Get(os.ReadFile(name))
		for _, edit := range edits {
			text = regexp.MustCompile(edit[0]).ReplaceAll(text, []byte(edit[1]))
		}
		return os.WriteFile(name, text, 0o644)
	})
	if err != nil {
		panic(err)
	}
}

func TestAzureModulePassesItsTestsAndNodeCheck(t *testing.T) {
	eachProgram(t, func(t *testing.T, program terraform.Program) {
		for name, plan := range azure.testModule(t, program) {
			// Azure's SDK drops every name that the API does not have, and refuses a value of the wrong type.
			i := slices.IndexFunc(plan.Resources, func(r resource) bool { return r.Address == "terraform_data.nodes" })
			body := plan.Resources[i].Change.After["input"].(map[string]any)["body"]
			var set armcompute.VirtualMachineScaleSet
			var understood any
			if err := json.Unmarshal(must.Get(json.Marshal(body)), &set); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			if json.Unmarshal(must.Get(json.Marshal(set)), &understood) != nil || !reflect.DeepEqual(understood, body) {
				t.Errorf("%s: the scale set is\n%v\nand Azure understands\n%v", name, body, understood)
			}
		}
	})
}

func TestAzureClusterOfTheReleasedExampleMovesToTheModule(t *testing.T) {
	w := azure.example(t, `
		run "released" {
			state_key = "cluster"
			module { source = "../released" }
		}
		run "move" {
			state_key = "cluster"
			command   = plan
		}
		run "moved" { state_key = "cluster" }
		run "harmful" {
			state_key = "cluster"
			command   = plan
			module { source = "../harmful" }
			plan_options { replace = [module.vault.azurerm_storage_container.backup] }
		}`)
	if w == nil {
		return
	}
	copyReleased(t, w, "azure")
	if err := os.CopyFS(filepath.Join(w.Dir, "..", "harmful"), os.DirFS(w.Dir)); err != nil {
		t.Fatal(err)
	}
	w.Write("../harmful/module_override.tf", "module \"vault\" {\n"+operators+"restore = true\nzones = [1]\n}")
	edit(w, "cluster.tftest.hcl",
		`override_during`, `#`, // an apply would invent other values than its plan
		`"time" {}`, "\"time\" {\n"+`mock_resource "time_sleep" { defaults = { id = "2026-01-01T00:00:00Z" } }`+"\n}")
	forCondaForge(w)
	w.Init()
	plans, failures := runTests(w)

	var changes, guards []string
	for _, r := range plans["move"].Resources {
		if what := r.Change.summary(); what != "" && !strings.Contains(r.Address, "guard") {
			changes = append(changes, strings.TrimPrefix(r.Address, "module.vault.")+": "+what)
		}
	}
	// A mock does not know which attributes force a replacement. None of these does, and node.hcl is not among them.
	want := []string{
		`azurerm_network_security_group.node: security_rule`,
		`azurerm_role_assignment.bootstrap[0]: create`,
		`azurerm_role_definition.bootstrap[0]: create`,
		`azurerm_role_definition.node: name permissions`,
		`azurerm_storage_account.backup: blob_properties`,
		`time_sleep.permissions: create_duration`,
	}
	if slices.Sort(changes); !slices.Equal(changes, want) {
		t.Errorf("the move changes\n%s\nwant\n%s", strings.Join(changes, "\n"), strings.Join(want, "\n"))
	}

	refusal := regexp.MustCompile(`(?m)^harmful: .*terraform_data\.(\S+) has lifecycle.prevent_destroy`)
	for _, match := range refusal.FindAllStringSubmatch(failures, -1) {
		guards = append(guards, match[1])
	}
	want = []string{`backup_guard`, `guard["node-2"]`, `guard["node-3"]`, `guard["zones"]`}
	if slices.Sort(guards); !slices.Equal(guards, want) {
		t.Errorf("want refusals by %v:\n%s", want, failures)
	}
}

// summary returns the attributes that an update changes, or the actions of another change.
func (c change) summary() string {
	switch actions := strings.Join(c.Actions, ","); actions {
	case "no-op", "read":
		return ""
	case "update":
		var names []string
		for name, after := range c.After {
			if !reflect.DeepEqual(pruned(c.Before[name]), pruned(after)) {
				names = append(names, name)
			}
		}
		slices.Sort(names)
		return strings.Join(names, " ")
	default:
		return actions
	}
}

// pruned leaves out empty values, which mean the same to Azure as absent ones.
func pruned(value any) any {
	kept := map[any]any{}
	switch v := value.(type) {
	case map[string]any:
		for key, inner := range v {
			if inner = pruned(inner); inner != nil {
				kept[key] = inner
			}
		}
	case []any:
		for i, inner := range v {
			kept[i] = pruned(inner)
		}
	default:
		return value
	}
	if len(kept) == 0 {
		return nil
	}
	return kept
}

func TestAzureReplacementDeletesTheMachineAndNeverShrinksTheScaleSet(t *testing.T) {
	script := azure.script(t, "replace")
	if script == "" {
		return
	}
	for _, c := range []struct{ name, found, capacity, want string }{
		{"the usual case", "echo 7", "2", "delete-instances --instance-ids 7, scale --new-capacity 3"},
		{"after an interruption", "true", "2", "scale --new-capacity 3"},
		{"run twice", "true", "3", ""},
		{"with two spares", "echo 7", "4", "delete-instances --instance-ids 7"},
		{"without a login", "exit 1", "3", "failed"},
	} {
		az := fmt.Sprintf(`case "$2 $4" in
			"list-instances [?vmId=='4711-0815'].instanceId") %s ;;
			show*) echo %s ;;
			*) echo "$2 $3 $4" ;;
		esac`, c.found, c.capacity)
		if got := runScript(t, script, "az", az); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
