package rehearse

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/operate/isolation"
	"github.com/strongroom/strongroom/internal/vault/variables"
)

// checkIsolation refuses to read secrets before any work is done, if the server cannot run in isolation.
func (r *run) checkIsolation(ctx context.Context) error {
	cmd := exec.CommandContext(ctx, r.Program, "version")
	cmd.Env = variables.WithoutVault(os.Environ())
	network, err := isolation.Start(cmd, isolation.Options{ReadOnly: []string{r.Program}})
	if err == nil {
		err = cmd.Wait()
		network.Close()
	}
	if err == nil {
		return nil
	}
	reason, remedy := hints.Line(err), hints.Of(err)
	if remedy == "" {
		remedy = "name the server's own binary with imagebuild snapshot rehearse --server FILE, and not a script that starts it"
	}
	return hints.With(fmt.Errorf("secrets can only be read from an isolated server: %s", reason), remedy+r.withoutCanary())
}

// withoutCanary continues a hint about the isolation.
func (r *run) withoutCanary() string {
	if r.Canary == "" {
		return ""
	}
	return "; or test without the canary"
}

// activateInIsolation restarts the standby as an active server that reaches only its seal. Its errors are not the archive's,
// because the standby has decrypted that, and the isolation may be their cause.
func (r *run) activateInIsolation(ctx context.Context) error {
	s := r.server
	if err := s.halt(); err != nil {
		return err
	}
	if err := s.removeAuditDevices(); err != nil {
		return err
	}
	gate := &sealGate{}
	s.environment = variables.ForServer(s.environment, s.more)
	s.isolation = &isolation.Options{
		ReadOnly: slices.Concat([]string{s.program}, r.sealFiles()),
		Writable: []string{s.dir, s.sockets},
	}
	if r.hasAutoSeal() {
		s.isolation.Services = gate.services(slices.Concat(r.settings.values, addressesIn(s.environment)))
		s.environment = withProxy(s.environment)
		if err := r.unseal(ctx); err != nil { // The server is still a standby, so it connects to nothing but its seal.
			return hints.With(fmt.Errorf("the backup can be unsealed, but not in the isolation in which secrets are read: %s", hints.Line(err)),
				"state the seal's address and credentials in its stanza (see imagebuild help restore-test)"+r.withoutCanary())
		}
		if err := s.halt(); err != nil {
			return err
		}
	}
	gate.lock()
	if err := s.setVoters(alone); err != nil {
		return err
	}
	if err := r.unseal(ctx); err != nil {
		return err
	}
	r.out.Passive = false
	if _, err := s.awaitActive(ctx); err != nil {
		return err
	}
	r.Print("the server is active, in a network and a file system of its own")
	return nil
}

// loginDirectories are where the clouds' libraries look for credentials, below the home directory.
var loginDirectories = []string{".aws", ".azure", ".config/gcloud", ".oci"}

// sealFiles returns the paths that the settings and the environment name. It takes no directory from the environment, which
// names some with sockets.
func (r *run) sealFiles() []string {
	var paths []string
	add := func(value string, mayBeDirectory bool) {
		value = strings.TrimPrefix(value, "file://")
		info, err := os.Stat(value)
		if err != nil {
			return
		}
		absolute, err := filepath.Abs(value)
		isWanted := info.Mode().IsRegular() || (info.IsDir() && mayBeDirectory && filepath.IsAbs(value))
		if err == nil && isWanted {
			paths = append(paths, absolute)
		}
	}
	for _, value := range r.settings.values {
		add(value, value != "/")
	}
	for _, variable := range r.server.environment {
		name, value, _ := strings.Cut(variable, "=")
		add(value, name == "SSL_CERT_DIR" || strings.HasSuffix(name, "_CAPATH"))
	}
	if home, err := os.UserHomeDir(); err == nil && r.hasAutoSeal() {
		for _, name := range loginDirectories {
			add(filepath.Join(home, name), true)
		}
	}
	return paths
}

// addressesIn returns the values of the variables that can name a key service.
func addressesIn(environment []string) (values []string) {
	for _, variable := range environment {
		name, value, _ := strings.Cut(variable, "=")
		if strings.HasSuffix(name, "_ADDR") || strings.Contains(name, "_ENDPOINT") {
			values = append(values, value)
		}
	}
	return values
}
