package configure

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/node/source"
	"github.com/strongroom/strongroom/internal/vault/collector"
	"github.com/strongroom/strongroom/internal/vault/sealhealth"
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
func (f serviceFiles) writeLogs(group owner, logs *node.Logs, ca []byte) error {
	if logs == nil {
		return os.RemoveAll(filepath.Join(f.root, logsDirectory))
	}
	return group.fileset(filepath.Join(f.root, logsDirectory), 0o700, 0o600, logsFiles(logs, ca))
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
	seal := filepath.Join(f.root, render.SealDirectory(f.product))
	for _, name := range namesIn(seal) {
		files = append(files, filepath.Join(seal, name))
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

// documentPath is the node.hcl of this boot. Later runs of configure renew what it refers to, without searching for node.hcl again.
const documentPath = "/run/hostcheck/node.hcl"

func writeDocument(root string, d source.Document) error {
	if err := writeWithParents(root, documentPath, d.Content, 0o600); err != nil {
		return fmt.Errorf("cannot write %s: %w", documentPath, err)
	}
	return nil
}

func readDocument(root string) (source.Document, error) {
	content, err := text.ReadFile(filepath.Join(root, documentPath))
	if err != nil {
		return source.Document{}, fmt.Errorf("cannot read node.hcl of this boot: %w", err)
	}
	return source.Document{Source: documentPath, Content: content}, nil
}

// writeIdentity writes the agent's input. Only root can read it, because it contains users and roles.
func writeIdentity(root string, id node.Identity) error {
	content, err := json.MarshalIndent(id, "", "  ")
	if err != nil {
		return err
	}
	if len(content) >= node.MaxIdentity {
		return hints.With(fmt.Errorf("node.hcl and its CA certificates are %d bytes, the maximum is %d", len(content), node.MaxIdentity), "refer to fewer CA certificates")
	}
	if err := writeWithParents(root, node.IdentityPath, append(content, '\n'), 0o600); err != nil {
		return fmt.Errorf("cannot write %s: %w", node.IdentityPath, err)
	}
	if err := id.AuditTrail().Write(root); err != nil {
		return fmt.Errorf("cannot write %s: %w", node.AuditTrailPath, err)
	}
	return nil
}

func readIdentity(root string) (node.Identity, error) {
	var id node.Identity
	content, err := text.ReadFile(filepath.Join(root, node.IdentityPath))
	if errors.Is(err, fs.ErrNotExist) {
		return id, hints.With(errors.New("this node is not configured"), "check why hostcheck-configure.service fails; imagebuild node logs, or journalctl, shows its log")
	}
	if err == nil {
		err = json.Unmarshal(content, &id)
	}
	if err != nil {
		return id, fmt.Errorf("cannot read "+node.IdentityPath+": %w", err)
	}
	return id, nil
}

// writeSealSettings lets the agent name the seal's key, and lets a reload find out whether it may repair the seal.
func writeSealSettings(root string, config *node.Config, in inputs) error {
	seal := config.Seal
	if seal.Type == "" || seal.Type == "shamir" {
		return sealhealth.Settings{}.Write(root)
	}
	sum := sha256.New()
	if err := json.NewEncoder(sum).Encode([]any{seal, config.Proxy}); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(in.seal)) {
		fmt.Fprintf(sum, "%s %q\n", name, in.seal[name].Reveal())
	}
	return sealhealth.Settings{Type: seal.Type, Key: keyOf(seal.Options), Digest: fmt.Sprintf("%x", sum.Sum(nil))}.Write(root)
}

// keyOf names the key of any type of seal, and its place.
func keyOf(options map[string]string) string {
	name := cmp.Or(options["key_name"], options["kms_key_id"], options["crypto_key"], options["key_label"], options["key_id"], options["current_key_id"])
	if folder := cmp.Or(options["mount_path"], options["key_ring"]); folder != "" {
		name = path.Join(folder, name)
	}
	if place := cmp.Or(options["address"], options["vault_name"], options["project"], options["endpoint"], options["region"], options["token_label"]); place != "" {
		name += " at " + place
	}
	return name
}
