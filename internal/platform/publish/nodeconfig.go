package publish

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/node/validate"
)

// NodeConfig reads and validates node.hcl for the nodes of an image. It must not contain secrets, because everybody with access to the launch template can read it.
func NodeConfig(path string, image Image) ([]byte, error) {
	content, err := text.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if decoded, err := text.UTF8(content); err == nil {
		content = decoded // secretIn finds nothing in UTF-16; node.Parse reports what cannot be decoded
	}
	if what := secretIn(content); what != "" {
		return nil, hints.With(fmt.Errorf("%s contains %s, which would be readable in the launch template", path, what), "use a reference to the cloud's secret store (see imagebuild help references)")
	}
	if err := parseNodeConfig(filepath.Base(path), content, image); err != nil {
		return content, err
	}
	return content, fitNodeConfig(filepath.Base(path), content, image)
}

// fitNodeConfig applies the other rules of a boot, if the manifest describes the image well enough.
func fitNodeConfig(name string, content []byte, image Image) error {
	product, unknownServer := server.Find(image.Server)
	_, unknownParameters := render.BakedFrom(image.Parameters)
	if described := unknownServer == nil && unknownParameters == nil; !described {
		return nil
	}
	// The template may be for a cluster that exists, whose nodes ignore the bootstrap block.
	past := []validate.Phase{validate.Bootstrap}
	result, err := validate.Check(name, content, validate.Image{
		Server: product, Parameters: image.Parameters, Level: image.Level, Past: past, SinkVolume: image.SinkVolume, InCloud: true,
	})
	if err != nil || result.Valid {
		return err
	}
	var lines []string
	for _, mistake := range result.Mistakes {
		lines = append(lines, mistake.Text(name))
	}
	return fmt.Errorf("the nodes would reject this configuration:\n%s", strings.Join(lines, "\n"))
}

func parseNodeConfig(name string, content []byte, image Image) error {
	known := node.ImageOf(image.Server, image.Parameters)
	known.ClusterPort, known.MemoryLock = image.ClusterPort, image.MemoryLock
	baked := []node.Image{known}
	if image.Unknown {
		// The settings of the image are unknown, so accept what is valid with any. The node validates it again.
		baked = nil
		for _, server := range []string{"vault", "openbao"} {
			for _, lock := range []string{"off", "on"} {
				baked = append(baked, node.ImageOf(server, map[string]string{"memory_lock": lock, settings.Extra: settings.AnyExtra}))
			}
		}
	}
	var first error
	for _, b := range baked {
		_, err := node.Parse(name, content, b)
		if err == nil {
			return nil
		}
		first = errors.Join(first, err)
		if !image.Unknown {
			break
		}
	}
	if errs, ok := errors.AsType[node.ConfigErrors](first); ok {
		return fmt.Errorf("the nodes would reject this configuration:\n%w", errs)
	}
	return first
}

// secrets are patterns without false positives. They are searched in the whole file, also in comments; the parser only rejects values where it requires references.
var secrets = []struct {
	what  string
	shape *regexp.Regexp
}{
	{"a private key", regexp.MustCompile(`-----BEGIN [A-Z ]*PRIVATE KEY-----`)},
	{"a token of Vault or OpenBao", regexp.MustCompile(`\b(hv[sbr]|[sbr])\.[A-Za-z0-9_-]{24,}`)},
	{"an access key of AWS", regexp.MustCompile(`\b(AKIA|ASIA)[A-Z0-9]{16}\b`)},
	{"a key of a Google service account", regexp.MustCompile(`"private_key"\s*:`)},
	{"a key of an Azure storage account", regexp.MustCompile(`(?i)AccountKey=[A-Za-z0-9+/=]{40,}`)},
}

// secretIn returns a description of the first secret in a text, never the secret itself.
func secretIn(text []byte) string {
	for _, s := range secrets {
		if s.shape.Match(text) {
			return s.what
		}
	}
	return ""
}

// Base64 encodes user data for AWS and Azure.
func Base64(text []byte) string { return base64.StdEncoding.EncodeToString(text) }

// Pruned returns a value as JSON without null and empty fields, like the SDKs send it.
func Pruned(v any) (any, error) {
	text, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var tree any
	if err := d.Decode(&tree); err != nil {
		return nil, err
	}
	return prune(tree), nil
}

func prune(tree any) any {
	switch t := tree.(type) {
	case map[string]any:
		for name, value := range t {
			if value = prune(value); value == nil || value == "" {
				delete(t, name)
			} else {
				t[name] = value
			}
		}
	case []any:
		if len(t) == 0 {
			return nil
		}
		for i := range t {
			t[i] = prune(t[i])
		}
		return slices.Clip(t)
	}
	return tree
}
