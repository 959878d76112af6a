package surface

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/hashicorp/hcl/v2/hcldec"
)

// Attributes adds what a block of a template may hold. Packer's specification has the types; what is required only the tags of the
// configuration say, which the documentation is made from.
func Attributes(all Promises, block string, spec hcldec.ObjectSpec, config reflect.Type) {
	for name, s := range spec {
		if strings.HasPrefix(name, "packer_") {
			continue // what Packer itself gives to each component
		}
		field := attribute(config, name)
		meaning := ""
		if field.Tag.Get("required") == "true" {
			meaning = Required
		}
		switch s := s.(type) {
		case *hcldec.AttrSpec:
			all[block+" "+name] = meaning + s.Type.FriendlyName()
		case *hcldec.BlockSpec:
			all[block+" "+name] = meaning + "block"
			Attributes(all, block+" "+name, s.Nested.(hcldec.ObjectSpec), field.Type)
		case *hcldec.BlockListSpec:
			all[block+" "+name] = meaning + "blocks"
			Attributes(all, block+" "+name, s.Nested.(hcldec.ObjectSpec), field.Type)
		default:
			panic(fmt.Sprintf("%s %s: %T has no words here", block, name, s))
		}
	}
}

// attribute finds the field of a configuration, also in what is squashed into it.
func attribute(config reflect.Type, name string) reflect.StructField {
	for config.Kind() == reflect.Pointer || config.Kind() == reflect.Slice {
		config = config.Elem()
	}
	for f := range config.Fields() {
		tag, options, _ := strings.Cut(f.Tag.Get("mapstructure"), ",")
		if tag == name {
			return f
		}
		if options == "squash" {
			if inner := attribute(f.Type, name); inner.Type != nil {
				return inner
			}
		}
	}
	return reflect.StructField{}
}
