package revision

import (
	"bytes"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/derived"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/image/lock"
	"github.com/strongroom/strongroom/internal/operate/pki"
)

// Copy is what one copy of a directory describes.
type Copy struct {
	Settings Settings
	// Recipients are the public keys that get a secret, and the CAs whose certificates do.
	Recipients Settings
}

// inventoryProvider is a provider whose machines' node.hcl is known without Terraform.
type inventoryProvider interface {
	ForComparison() (*inventory.Inventory, error)
}

// maxFileSize leaves programs out, whose digests are in the lock file.
const maxFileSize = 1 << 20

var (
	hclPatterns = []string{"*.hcl", "*.tf", "*.tfvars"}
	// litter matches hidden files, and what editors and merges leave behind.
	litter = regexp.MustCompile(`(^|/)[.#]|(~|\.bak|\.orig|\.rej)$`)
	// nodePart matches the inventory's parts of node.hcl.
	nodePart = regexp.MustCompile(`^(machine\..+\.)?node(\.|$)`)
)

type reader struct {
	*clusterdir.Run
	isFirstStart         bool
	hcl                  map[string][]attribute // by place, with any secrets
	settings, recipients set
}

// Read needs no private key and no network.
func Read(run *clusterdir.Run, isFirstStart bool) (Copy, error) {
	r := &reader{Run: run, isFirstStart: isFirstStart, hcl: map[string][]attribute{}, settings: set{}, recipients: set{}}
	for _, read := range []func() error{r.readRoot, r.readVariable, r.readNodes, r.readImage, r.readKeys, r.readNodeNames} {
		if err := read(); err != nil {
			return Copy{}, err
		}
	}
	sensitive := sensitiveNames(r.hcl)
	for place, attributes := range r.hcl {
		for _, a := range attributes {
			s := setting{place, a.line(sensitive)}
			if r.isRecipient(a) {
				r.recipients[s] = true
			}
			if !a.isBelow("bootstrap") { // That block ends with the first start, which is no change.
				r.settings[s] = true
			}
		}
	}
	return Copy{Settings: r.settings.group(), Recipients: r.recipients.group()}, nil
}

// forEach calls use with the content of each small file that matches, or lies below a folder that does.
func (r *reader) forEach(patterns []string, use func(name string, content []byte)) error {
	files := os.DirFS(string(r.Dir))
	visit := func(name string, _ fs.DirEntry, err error) error {
		if litter.MatchString(name) {
			return nil
		}
		if err != nil {
			return err
		}
		info, err := os.Stat(r.Dir.Path(name))
		if err != nil || !info.Mode().IsRegular() || info.Size() > maxFileSize {
			return nil // A link to a program may lead nowhere on this computer.
		}
		content, err := os.ReadFile(r.Dir.Path(name))
		if err != nil {
			return err
		}
		use(name, normalized(content))
		return nil
	}
	for _, pattern := range patterns {
		names, _ := fs.Glob(files, pattern) // The patterns are valid.
		for _, name := range names {
			if err := fs.WalkDir(files, name, visit); err != nil {
				return err
			}
		}
	}
	return nil
}

func normalized(content []byte) []byte {
	if decoded, err := text.UTF8(content); err == nil {
		content = decoded
	}
	return bytes.ReplaceAll(content, []byte("\r\n"), []byte("\n"))
}

func (r *reader) addHCL(place string, content []byte) {
	for _, a := range flatten(content) {
		r.hcl[place] = append(r.hcl[place], a.unpack()...)
	}
}

// unpack returns the parts of a string that contains HCL or certificates, and any other attribute as it is.
func (a attribute) unpack() []attribute {
	var parts []attribute
	if a.isString && strings.HasSuffix(a.name, ".extra_config") {
		for _, inner := range flatten([]byte(a.value)) {
			inner.name = a.name + "." + inner.name
			parts = append(parts, inner)
		}
		return parts
	}
	for _, certificate := range describeCertificates([]byte(a.value)) {
		parts = append(parts, attribute{name: a.name, value: certificate})
	}
	if parts == nil {
		return []attribute{a}
	}
	return parts
}

// readRoot reads the inventory or the Terraform root.
func (r *reader) readRoot() error {
	return r.forEach(hclPatterns, func(name string, content []byte) {
		r.addHCL(name, content)
		if path.Ext(name) == ".hcl" {
			r.hcl[name] = slices.DeleteFunc(r.hcl[name], func(a attribute) bool { return nodePart.MatchString(a.name) })
		}
	})
}

func (r *reader) readNodes() error {
	provider, hasInventory := r.Provider.(inventoryProvider)
	if !hasInventory {
		return nil
	}
	inv, err := provider.ForComparison()
	if err != nil {
		return err
	}
	for _, m := range inv.Machines {
		place := m.Name + "/node.hcl"
		r.addHCL(place, normalized(m.NodeHCL))
		r.addCredentialCAs(place, slices.Concat(inv.Credentials, m.Credentials), m.Config)
		r.addCredentialVersions(m.NodeHCL)
	}
	return nil
}

func (r *reader) readImage() error {
	return r.forEach([]string{clusterdir.TemplateDir}, func(name string, content []byte) {
		switch path.Ext(name) {
		case ".hcl":
			r.addHCL(name, content)
			return
		case ".lock":
			if locked, err := lock.Read(r.Dir.Path(name)); err == nil { // The bake reports a damaged file.
				r.settings[setting{name, "snapshot = " + locked.Snapshot}] = true
			}
		}
		r.settings[setting{name, "content = SHA-256 " + digest.Bytes(content)}] = true
	})
}

const nodeNamesFile = clusterdir.KeysDir + "/" + pki.ScopeFile

func (r *reader) readNodeNames() error {
	return r.forEach([]string{nodeNamesFile}, func(name string, content []byte) {
		for _, line := range slices.Concat(statements(content), derived.FactsOf(r.Run).MissingNodeNames(r.Dir)) {
			r.settings[setting{name, line}] = true
		}
	})
}

// statements returns the lines that are neither empty nor comments.
func statements(content []byte) []string {
	var lines []string
	for line := range strings.Lines(string(content)) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			lines = append(lines, line)
		}
	}
	return lines
}
