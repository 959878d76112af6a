package configure

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/vault/collector"
)

// serviceFiles writes what the server, the agent and the log shipper read below /run.
type serviceFiles struct {
	root    string
	product server.Product
	baked   render.Baked
	memory  func() uint64 // see [Options]
}

func newServiceFiles(o Options) serviceFiles {
	return serviceFiles{o.Root, o.Server, o.Baked, o.Memory}
}

// tlsDirectory is the server's copy of the TLS material. The server's group can read what configure writes; root owns it.
func tlsDirectory(p server.Product) string { return p.Run + "/tls" }

// write writes the agent's files first, and the server's configuration last.
func (f serviceFiles) write(config *node.Config, in inputs) error {
	group, err := lookupOwner(filepath.Join(f.root, "/etc"), f.product.Account)
	if err != nil {
		return err
	}
	if err := writeIdentity(f.root, config.Identity); err != nil {
		return err
	}
	if err := f.writeLogs(group, config.Logs, in.logsCA); err != nil {
		return err
	}
	if err := f.writeMissedAudit(config.MissedAudit()); err != nil {
		return err
	}
	if err := f.writeCollector(); err != nil {
		return err
	}
	if err := group.directory(filepath.Join(f.root, f.product.Run)); err != nil {
		return err
	}
	if err := f.writeTLS(group, in.material); err != nil {
		return err
	}
	if err := group.fileset(filepath.Join(f.root, render.SealDirectory(f.product)), 0o750, 0o640, sealFiles(in.seal)); err != nil {
		return err
	}
	if err := f.writeSettings(group, in.settings); err != nil {
		return err
	}
	if config.License != nil {
		if err := group.file(filepath.Join(f.root, render.LicensePath(f.product)), in.license.Reveal()); err != nil {
			return err
		}
	}
	return group.file(filepath.Join(f.root, f.product.Config), render.ServerConfig(f.product, *config, f.baked))
}

// writeTLS writes a copy for the agent too, because its AppArmor profile denies access to the server's key.
func (f serviceFiles) writeTLS(group owner, m reference.Material) error {
	if err := group.fileset(filepath.Join(f.root, node.AgentTLS), 0o700, 0o600, tlsFiles(m)); err != nil {
		return err
	}
	return group.fileset(filepath.Join(f.root, tlsDirectory(f.product)), 0o750, 0o640, tlsFiles(m))
}

func tlsFiles(m reference.Material) map[string][]byte {
	files := map[string][]byte{"tls.crt": m.Cert, "tls.key": m.Key.Reveal(), "ca.crt": m.CA}
	if m.ClientCert != nil {
		files["client.crt"], files["client.key"] = m.ClientCert, m.ClientKey.Reveal()
	}
	return files
}

func sealFiles(secrets map[string]reference.Secret) map[string][]byte {
	files := map[string][]byte{}
	for option, value := range secrets {
		files[option] = value.Reveal()
	}
	return files
}

// writeSettings writes the files of the server block.
func (f serviceFiles) writeSettings(group owner, files map[string]reference.Secret) error {
	directory := filepath.Join(f.root, render.SettingsDirectory(f.product))
	if len(files) == 0 && len(namesIn(directory)) == 0 {
		return nil
	}
	return group.fileset(directory, 0o750, 0o640, sealFiles(files))
}

// logsDirectory has the receiver's address and CA certificates for strongroom-ship.service, which authenticates with the node's certificate.
// Without a receiver in node.hcl the directory does not exist, and the unit does not start.
const logsDirectory = "/run/hostcheck/logs"

// writeLogs replaces the files of strongroom-ship.service.
func (f serviceFiles) writeLogs(root owner, logs *node.Logs, ca []byte) error {
	if logs == nil {
		return os.RemoveAll(filepath.Join(f.root, logsDirectory))
	}
	return root.fileset(filepath.Join(f.root, logsDirectory), 0o700, 0o600, logsFiles(logs, ca))
}

func logsFiles(logs *node.Logs, ca []byte) map[string][]byte {
	return map[string][]byte{"receiver": []byte("RECEIVER=" + logs.Receiver + "\n"), "ca.crt": ca}
}

// writeMissedAudit writes the settings of hostcheck-syslog.service, which contain no secret.
func (f serviceFiles) writeMissedAudit(settings node.MissedAudit) error {
	content, err := json.Marshal(settings)
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(filepath.Join(f.root, node.MissedAuditPath), content, 0o644)
}

// writeCollector leaves a server alone that locks its memory, because its whole database then competes with its heap.
func (f serviceFiles) writeCollector() error {
	var lines strings.Builder
	if f.memory != nil && !f.baked.MemoryLock {
		for _, variable := range collector.Variables(f.memory()) {
			lines.WriteString(variable + "\n")
		}
	}
	return atomicfile.WriteFile(filepath.Join(f.root, collector.EnvironmentFile), []byte(lines.String()), 0o600)
}

// writeFingerprint records the server's configuration and the secrets of its seal. A signal reloads the other files.
func (f serviceFiles) writeFingerprint() error {
	files := []string{filepath.Join(f.root, f.product.Config)}
	for _, name := range namesIn(filepath.Join(f.root, render.SealDirectory(f.product))) {
		files = append(files, filepath.Join(filepath.Join(f.root, render.SealDirectory(f.product)), name))
	}
	sum := sha256.New()
	for _, file := range files {
		content, err := text.ReadFile(file)
		if err != nil {
			return err
		}
		fmt.Fprintf(sum, "%s %d %s", filepath.Base(file), len(content), content)
	}
	return atomicfile.WriteFile(filepath.Join(f.root, fingerprintPath), fmt.Appendf(nil, "%x\n", sum.Sum(nil)), 0o600)
}
