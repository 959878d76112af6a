package account

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/mitchellh/mapstructure"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Variables are values of Terraform variables, with the types that JSON has.
type Variables struct {
	// Files may contain variables that the check does not read.
	Files map[string]any
	// Explicit overrides Files. A name that the check does not read is an error.
	Explicit map[string]any
}

// Defaults returns the variables that a new checker reads, with their defaults.
func Defaults(checker Checker) map[string]any {
	var defaults map[string]any
	encoded, _ := json.Marshal(checker) // its fields are plain data
	_ = json.Unmarshal(encoded, &defaults)
	return defaults
}

func (v Variables) readBy(checker Checker) (map[string]any, error) {
	names := slices.Sorted(maps.Keys(Defaults(checker)))
	if unknown := Missing(slices.Sorted(maps.Keys(v.Explicit)), names); len(unknown) > 0 {
		return nil, hints.With(fmt.Errorf("the check reads no variable %q", unknown[0]), "it reads "+strings.Join(names, ", "))
	}
	values := map[string]any{}
	maps.Copy(values, v.Files)
	maps.Copy(values, v.Explicit)
	maps.DeleteFunc(values, func(name string, value any) bool { return value == nil || !slices.Contains(names, name) })
	return values, nil
}

var proxyBlock = regexp.MustCompile(`(?m)^\s*proxy\s*\{`)

func (v Variables) hasProxy() bool {
	config, _ := v.Files["extra_config"].(string)
	return proxyBlock.MatchString(config)
}

// decode converts between strings, numbers and booleans, as Terraform does.
func decode(values map[string]any, checker Checker) error {
	decoder, err := mapstructure.NewDecoder(&mapstructure.DecoderConfig{
		Result: checker, TagName: "json", Squash: true, WeaklyTypedInput: true, ZeroFields: true,
	})
	if err != nil {
		return err
	}
	err = decoder.Decode(values)
	if list, ok := err.(*mapstructure.Error); ok {
		return fmt.Errorf("a variable has the wrong type: %s", strings.Join(list.Errors, "; "))
	}
	return err
}

// Required checks that a variable is set and matches a pattern.
func Required(name, value, pattern, example string) error {
	if value == "" {
		return hints.With(fmt.Errorf("the variable %s is not set", name),
			fmt.Sprintf("set it in terraform.tfvars or with imagebuild cloud check CLOUD --var, to a value such as %q", example))
	}
	return Optional(name, value, pattern, example)
}

// Optional checks that a variable is empty or matches a pattern. Most values become a part of a URL.
func Optional(name, value, pattern, example string) error {
	if value == "" || regexp.MustCompile(`^(?:`+pattern+`)$`).MatchString(value) {
		return nil
	}
	return hints.With(fmt.Errorf("the variable %s has the invalid value %q", name, value), fmt.Sprintf("write a value such as %q", example))
}
