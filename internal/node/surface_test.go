package node

import (
	"reflect"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/conventions/surface"
)

// Later releases accept every node.hcl of this one: its keys with their types, and the labels.
func TestSurface(t *testing.T) {
	all := surface.Promises{}
	collect(all, "node.hcl", reflect.TypeFor[fileSpec]())
	for _, names := range [][]string{CredentialNames, SnapshotCredentialNames, {CredentialConfig, CredentialToken, CredentialMeasurements}} {
		for _, name := range names {
			all["credential "+name] = "credential"
		}
	}
	surface.Keep(t, "node-config", all)
}

func collect(all surface.Promises, at string, spec reflect.Type) {
	for f := range spec.Fields() {
		name, kind, _ := strings.Cut(f.Tag.Get("hcl"), ",")
		needed := ""
		switch kind {
		case "block":
			if f.Type.Kind() == reflect.Struct {
				needed = surface.Required
			}
			kind = "block"
			if f.Type.Kind() == reflect.Slice {
				kind = "blocks"
			}
			all[at+" "+name] = needed + kind
			inner := blockSpec(spec, name)
			if inner == reflect.TypeFor[issuerSpec]() {
				collect(all, at+" "+name, reflect.TypeFor[vaultIssuerSpec]()) // was the only one
				collect(all, at+" "+name+" acme", reflect.TypeFor[acmeIssuerSpec]())
			}
			collect(all, at+" "+name, inner)
			for label, options := range labels(inner) {
				if name == "lock_store" && label == "file" {
					continue // no place that nodes share
				}
				all[at+" "+name+" "+label] = "label"
				for _, o := range options {
					o.promise(all, at+" "+name+" "+label+" "+o.name)
				}
			}
		case "", "optional":
			if kind == "" {
				needed = surface.Required
			}
			all[at+" "+name] = needed + map[reflect.Kind]string{reflect.Slice: "list of strings", reflect.Map: "map of strings", reflect.Pointer: "bool", reflect.String: "string"}[f.Type.Kind()]
		}
	}
}

// labels returns the labels of a block, each with its keys.
func labels(spec reflect.Type) map[string][]option {
	out := map[string][]option{}
	switch spec {
	case reflect.TypeFor[sealSpec]():
		for _, t := range sealTypes {
			out[t.name] = t.options
		}
	case reflect.TypeFor[auditSpec]():
		for _, t := range auditTypes {
			out[t.name] = t.options
		}
	case reflect.TypeFor[sinkSpec]():
		for _, t := range sinkTypes() {
			out[t.name] = t.options
		}
	case reflect.TypeFor[retireSpec]():
		for _, t := range all.Providers().Lifecycles() {
			out[t.Label] = optionsOf(t.Block)
		}
		out[RetireShutdown] = nil
	case reflect.TypeFor[issuerAuthSpec]():
		for _, m := range all.Providers().Logins() {
			out[m.Label] = optionsOf(m.Block)
		}
	case reflect.TypeFor[bootstrapSinkSpec]():
		for _, t := range bootstrapSinkTypes() {
			for _, name := range t.required {
				out[t.name] = append(out[t.name], option{name: name, required: true})
			}
			for _, name := range t.optional {
				out[t.name] = append(out[t.name], option{name: name})
			}
		}
	}
	return out
}

func (o option) promise(all surface.Promises, at string) {
	meaning := map[valueKind]string{kindBool: "bool", kindSecret: "reference", kindMaterial: "reference", kindSnapshotSecret: "reference"}[o.kind]
	if meaning == "" {
		meaning = "string"
	}
	if o.usual != "" {
		meaning += ", default \"" + o.usual + "\""
	}
	if o.required {
		meaning = surface.Required + meaning
	}
	all[at] = meaning
	for _, word := range o.oneOf {
		all[at+" "+word] = "value"
	}
}

func TestOldNodeConfig(t *testing.T) {
	c, err := Parse("node.hcl", surface.Data(t, "node.hcl"), Image{Server: "vault", ClusterPort: 8201})
	if err != nil {
		t.Fatal(err)
	}
	if c.ClusterName != "prod-eu1" || len(c.Join.Leaders) != 2 || c.Seal.Type != "transit" || len(c.Snapshot.Sinks) != 2 || len(c.Retire) != 1 || len(c.Firewall.APIClients) != 2 {
		t.Errorf("it is read as %+v", c)
	}
}
