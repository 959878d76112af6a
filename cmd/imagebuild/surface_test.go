package main

import (
	"maps"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2/hcldec"

	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/operate/rollout"
	"github.com/strongroom/strongroom/internal/plugin"
	"github.com/strongroom/strongroom/internal/plugin/datasource"
)

func TestSurfaceOfPlans(t *testing.T) {
	all := surface.Promises{}
	surface.Fields(all, "strongroom.rollout-plan/v1", reflect.TypeFor[rollout.Plan](), "json")
	surface.Keep(t, "plans", all)
}

func TestSurfaceOfExitCodes(t *testing.T) {
	all := surface.Promises{}
	for _, call := range []string{"", "--version", "controls", "bogus", "controls --bogus", "report /nowhere.json", "lock /nowhere/strongroom.lock"} {
		code, _, _ := cli(strings.Fields(call)...)
		all["imagebuild "+call] = strconv.Itoa(code)
	}
	surface.Keep(t, "exit-codes-imagebuild", all)
}

// A template that this release takes, all later ones take.
func TestSurfaceOfTemplates(t *testing.T) {
	all := surface.Promises{}
	add := func(kind, name string, component any) {
		block := kind + " strongroom-" + name
		all[block] = "block"
		config, _ := reflect.TypeOf(component).Elem().FieldByName("config")
		surface.Attributes(all, block, component.(interface{ ConfigSpec() hcldec.ObjectSpec }).ConfigSpec(), config.Type)
	}
	set := plugin.Components(programVersion)
	for name, c := range set.Builders {
		add("source", name, c)
		variables, _, err := c.Prepare(map[string]any{"image_version": "1", "vault": map[string]any{"binary": "/bin/vault"}})
		if err != nil {
			t.Error(err)
		}
		for _, variable := range variables {
			all["source strongroom-"+name+" build."+variable] = "variable"
		}
	}
	for name, c := range set.Provisioners {
		add("provisioner", name, c)
	}
	for name, c := range set.PostProcessors {
		add("post-processor", name, c)
	}
	for name, c := range set.Datasources {
		add("data", name, c)
		outputs := surface.Promises{}
		surface.Attributes(outputs, "data.strongroom-"+name, c.OutputSpec(), reflect.TypeFor[datasource.Output]())
		maps.Copy(all, outputs)
	}
	surface.Keep(t, "templates", all)
}
