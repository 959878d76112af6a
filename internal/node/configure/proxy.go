package configure

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/node"
)

// probeAccount runs the operation probe, which connects as the other clients do.
const probeAccount = "hostcheck-diagnose"

// applyProxy writes the proxy's settings for hostcheck and for the server, or removes them.
func (f firewallSetup) applyProxy(ctx context.Context, config *node.Config, restored *proxy.Settings) error {
	if config.Proxy == nil {
		for _, path := range []string{proxy.Path, proxy.ServerEnvironment} {
			if err := os.Remove(filepath.Join(f.root, path)); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
		return nil
	}
	if restored != nil {
		return f.writeProxy(*restored)
	}
	settings := config.ProxySettings(f.baked.MetadataEgress)
	if from := config.Proxy.Credentials; from != "" {
		// The exceptions decide how the node reaches a secret store that has the credentials.
		if _, err := os.Stat(filepath.Join(f.root, proxy.Path)); err != nil {
			if err := f.writeProxy(settings); err != nil {
				return err
			}
		}
		line, err := f.reader.Line(ctx, from)
		if err != nil {
			return fmt.Errorf("proxy.credentials: %w", err)
		}
		user, password, ok := strings.Cut(string(line.Reveal()), ":")
		if !ok || user == "" {
			return hints.With(fmt.Errorf("proxy.credentials: %s has an invalid value", from.Name()),
				"write USER:PASSWORD in one line, without escaping")
		}
		settings.URL = strings.Replace(settings.URL, "://", "://"+url.UserPassword(user, password).String()+"@", 1)
	}
	return f.writeProxy(settings)
}

func (f firewallSetup) writeProxy(settings proxy.Settings) error {
	group, err := lookupOwner(filepath.Join(f.root, "/etc"), probeAccount)
	if err != nil {
		return err
	}
	content, err := json.Marshal(settings)
	if err != nil {
		return err
	}
	return errors.Join(group.file(filepath.Join(f.root, proxy.Path), content),
		atomicfile.WriteFile(filepath.Join(f.root, proxy.ServerEnvironment), settings.Environment(), 0o600))
}
