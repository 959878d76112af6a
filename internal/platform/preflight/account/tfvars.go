package account

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"

	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/strongroom/strongroom/internal/base/hcldepth"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

const largestFile = 1 << 20

// ReadVariables reads files of variables and assignments NAME=VALUE. A directory stands for the files that Terraform
// loads from it. Later values override earlier ones.
func ReadVariables(paths, assignments []string) (Variables, error) {
	v := Variables{Files: map[string]any{}, Explicit: map[string]any{}}
	for _, path := range paths {
		files, err := variableFiles(path)
		if err != nil {
			return v, err
		}
		for _, file := range files {
			content, err := text.ReadFileUpTo(file, largestFile)
			if err != nil {
				return v, err
			}
			values, err := parse(file, content)
			if err != nil {
				return v, err
			}
			maps.Copy(v.Files, values)
		}
	}
	for _, assignment := range assignments {
		name, value, found := strings.Cut(assignment, "=")
		if !found {
			return v, fmt.Errorf("--var %s: write NAME=VALUE", assignment)
		}
		v.Explicit[name] = value
		if strings.HasPrefix(value, "[") || strings.HasPrefix(value, "{") {
			values, err := parse("--var "+name, []byte(assignment))
			if err != nil {
				return v, hints.With(err, `quote the argument for the shell, as in --var 'zones=["1", "2"]'`)
			}
			maps.Copy(v.Explicit, values)
		}
	}
	return v, nil
}

func variableFiles(path string) ([]string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return []string{path}, nil
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, err
	}
	var first, automatic []string
	for _, entry := range entries {
		name := strings.TrimSuffix(entry.Name(), ".json")
		if name == "terraform.tfvars" {
			first = append(first, filepath.Join(path, entry.Name()))
		} else if strings.HasSuffix(name, ".auto.tfvars") {
			automatic = append(automatic, filepath.Join(path, entry.Name()))
		}
	}
	if len(first)+len(automatic) == 0 {
		return nil, hints.With(fmt.Errorf("%s contains no terraform.tfvars", path), "name the file of variables, or pass them with --var")
	}
	return append(first, automatic...), nil
}

func parse(name string, content []byte) (map[string]any, error) {
	content, err := text.UTF8(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if !strings.HasSuffix(name, ".json") {
		content, err = toJSON(name, content)
		if err != nil {
			return nil, err
		}
	}
	var values map[string]any
	if err := json.Unmarshal(content, &values); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return values, nil
}

func toJSON(name string, content []byte) ([]byte, error) {
	body, err := hcldepth.Parse(content, name)
	if err != nil {
		return nil, err
	}
	attributes, problems := body.JustAttributes()
	if problems.HasErrors() {
		return nil, problems
	}
	values := map[string]ctyjson.SimpleJSONValue{}
	for key, attribute := range attributes {
		value, problems := attribute.Expr.Value(nil)
		if problems.HasErrors() {
			return nil, problems
		}
		values[key] = ctyjson.SimpleJSONValue{Value: value}
	}
	return json.Marshal(values)
}
