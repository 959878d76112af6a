package source

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/signature"
	"github.com/strongroom/strongroom/internal/base/wait"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/node/seed"
)

// credentialStore is where systemd looks for LoadCredential=NAME if the machine has no such system credential. Each
// unit therefore gets the same credentials from a seed as from SMBIOS.
const credentialStore = "/run/credstore"

// Collect reads the platform's channels, and leaves what it finds for [Sources.Find], [Sources.Offline] and systemd.
// It runs before the network is set up, and again before each attempt to configure the node.
//
// A seed that cannot be used is not an error here, because the node may not need it. Find reports it if the node does.
func (s *Sources) Collect(ctx context.Context) error {
	keys, err := s.SeedKeys()
	if err != nil {
		return err
	}
	previous, err := s.collected()
	if err != nil {
		return err
	}
	setting, err := s.readSetting("seed-wait")
	if err != nil {
		return err
	}
	seconds, _ := strconv.Atoi(string(bytes.TrimSpace(setting)))
	deadline := time.Now().Add(time.Duration(seconds) * time.Second)
	c, credentials := s.combine(keys)
	awaited := func() bool {
		return previous == nil && c.Config.Content == nil && c.Conflict == "" && time.Now().Before(deadline)
	}
	if awaited() {
		for range wait.Every(250 * time.Millisecond).Delayed().Attempts(ctx) {
			c, credentials = s.combine(keys)
			if !awaited() {
				break
			}
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	for _, reason := range c.Ignored {
		s.Log.WarnContext(ctx, reason)
	}
	switch {
	case c.Conflict != "":
		s.Log.ErrorContext(ctx, c.Conflict)
		if previous != nil { // A node that is running still needs them.
			c.Credentials = previous.Credentials
		}
		return s.record(c)
	case previous == nil:
	case c.Config.Content == nil && (previous.Config.Content != nil || len(credentials) == 0 && previous.Credentials != nil):
		s.Log.WarnContext(ctx, "the seed is gone: its copy is used until the next boot, which needs the seed again")
		return nil
	case c.Config.Content != nil && previous.Config.Content == nil:
		s.Log.WarnContext(ctx, "the seed appeared after the network was set up, so the platform's network data need a reboot")
	}
	if c.Config.Content != nil || len(credentials) > 0 {
		s.Log.InfoContext(ctx, "seed found", "node.hcl", c.Config.Source, "credentials", c.Credentials)
	}
	if err := s.store(credentials, previous); err != nil {
		return fmt.Errorf("cannot store the credentials of the seed: %w", err)
	}
	return s.record(c)
}

// SeedKeys returns the keys of the image's parameter seed_keys.
func (s *Sources) SeedKeys() ([]crypto.PublicKey, error) {
	content, err := s.readSetting("seed-keys.pem")
	var keys []crypto.PublicKey
	if err == nil {
		keys, err = signature.ParsePublicKeys(content)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the image's seed_keys: %w", err)
	}
	return keys, nil
}

// trust returns the reason why a seed must not be used. With Secure Boot, a medium must not change what the node does
// with its data, just as the kernel's command line cannot. Encrypted data open only with Secure Boot.
//
// Otherwise it returns the results of [Sources.complete].
func (s *Sources) trust(f found, keys []crypto.PublicKey) (files map[string][]byte, withheld []string, _ error) {
	if len(keys) > 0 {
		return s.complete(f.Files, keys)
	}
	if state := s.secureBoot(); f.medium && state != secureBootOff {
		return nil, nil, fmt.Errorf("a volume must be signed unless Secure Boot is off (it is: %s), "+
			"so bake the image with the parameter seed_keys", state)
	}
	return f.Files, nil, nil
}

// combine reads all seeds. They complement each other, as when a platform's own drive has the network data and a second
// one has node.hcl. Two different values for one file are a conflict, because the order of devices is not stable.
func (s *Sources) combine(keys []crypto.PublicKey) (c collected, credentials map[string][]byte) {
	seeds, errs := s.readChannels()
	for _, err := range errs {
		c.Ignored = append(c.Ignored, hints.Render(err))
	}
	credentials = map[string][]byte{}
	from := map[string]string{}
	var withConfig, others []found
	conflict := func(a, b, name string) (collected, map[string][]byte) {
		return collected{Conflict: fmt.Sprintf("%s and %s differ in %s, so neither is used", a, b, name)}, nil
	}
	for _, f := range seeds {
		trusted, withheld, err := s.trust(f, keys)
		if err != nil {
			c.Ignored = append(c.Ignored, fmt.Sprintf("%s is ignored: %v", f.Source, hints.Render(err)))
			continue
		}
		c.Secrets.Withheld = append(c.Secrets.Withheld, withheld...)
		if f.medium && len(keys) > 0 {
			c.Secrets.OnVolumes = append(c.Secrets.OnVolumes, readableSecrets(f.Files)...)
		}
		if s.isOnOwnDisk(f) {
			c.Secrets.Exposed = readableSecrets(f.Files)
		}
		f.Files = trusted
		d, skipped, configErr := f.config()
		files, unknown, filesErr := f.credentials()
		if err := cmp.Or(configErr, filesErr); err != nil {
			c.Ignored = append(c.Ignored, fmt.Sprintf("%s is ignored: %v", f.Source, hints.Render(err)))
			continue
		}
		c.Ignored = slices.Concat(c.Ignored, skipped, unknown)
		switch {
		case d.Content == nil:
			others = append(others, f)
		case c.Config.Content != nil && !bytes.Equal(c.Config.Content, d.Content):
			return conflict(c.Config.Source, d.Source, seed.Config)
		default:
			c.Config, withConfig = d, append(withConfig, f)
		}
		for _, name := range slices.Sorted(maps.Keys(files)) {
			if from[name] != "" && !bytes.Equal(credentials[name], files[name]) {
				return conflict(from[name], f.Source, name)
			}
			credentials[name], from[name] = files[name], f.Source
		}
	}
	c.Credentials = slices.Sorted(maps.Keys(credentials))
	if c.Config.Content != nil {
		c.chooseNetwork(slices.Concat(withConfig, others))
	}
	return c, credentials
}

// chooseNetwork takes the first host name, and the interfaces of the only seed that describes any.
func (c *collected) chooseNetwork(seeds []found) {
	var chosen netconf.Network
	var notices, problems []string
	var hostname, newForm string
	interfaces := func(n netconf.Network) bool { return len(n.AllSettings()) > 0 }
	for _, f := range seeds {
		n, err := f.Network()
		hostname = cmp.Or(hostname, n.Hostname)
		n.Hostname = ""
		newForm = cmp.Or(newForm, n.NewForm)
		if err != nil {
			problems = append(problems, fmt.Sprintf("%s: %v", f.Source, hints.Render(err)))
			if !n.Addressed() {
				c.NetworkSource = cmp.Or(c.NetworkSource, f.Source)
				continue
			}
		}
		if interfaces(chosen) && interfaces(n.Network) && !reflect.DeepEqual(chosen, n.Network) {
			c.NetworkError = fmt.Sprintf("%s: %s describes another network", f.Source, c.NetworkSource)
			return
		}
		notices = append(notices, n.Notices...)
		resolver := cmp.Or(chosen.Nameservers, n.Nameservers)
		if !interfaces(chosen) && (interfaces(n.Network) || c.NetworkSource == "") {
			chosen, c.NetworkSource = n.Network, f.Source
		}
		if n.Nameservers != nil && !reflect.DeepEqual(resolver, n.Nameservers) {
			notices = append(notices, f.Source+": its DNS settings are left out, because another seed has some")
		}
		chosen.Nameservers = resolver
	}
	c.NetworkError = strings.Join(problems, "\n")
	chosen.Hostname = hostname
	if len(notices) > 0 || !reflect.DeepEqual(chosen, netconf.Network{}) {
		c.Network = &cloud.Network{Network: chosen, Notices: notices, NewForm: newForm}
	}
}

// store writes the credentials, and removes those that only the previous seed had.
func (s *Sources) store(credentials map[string][]byte, previous *collected) error {
	directory := s.path(credentialStore)
	for name, content := range credentials {
		if err := os.MkdirAll(directory, 0o700); err != nil {
			return err
		}
		if err := atomicfile.WriteFile(filepath.Join(directory, name), content, 0o600); err != nil {
			return err
		}
	}
	for _, name := range seed.Credentials() {
		if _, kept := credentials[name]; kept || previous == nil || !slices.Contains(previous.Credentials, name) {
			continue
		}
		if err := os.Remove(filepath.Join(directory, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

func (s *Sources) record(c collected) error {
	content, err := json.Marshal(c)
	if err == nil {
		err = atomicfile.WriteFile(s.path(seedPath), content, 0o600)
	}
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", seedPath, err)
	}
	return nil
}
