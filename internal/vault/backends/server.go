package backends

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/vault/config"
)

// Server is a configuration together with the environment in which a server reads it.
type Server struct {
	Settings    *config.Settings
	Environment Environment
}

// block is a block of the configuration with its row of the table.
type block struct {
	name  string   // "storage.raft"; "" for the top level
	row   *backend // nil if the type is unknown
	texts func(name string) []string
	env   Environment
}

// blocks lists the top level and the blocks that the table contains or should contain.
func (s Server) blocks() []block {
	env := s.Environment
	out := []block{{row: &topLevel, env: env, texts: func(name string) (texts []string) {
		for _, v := range s.Settings.Values(name) {
			texts = append(texts, v.Text)
		}
		return texts
	}}}
	blocks := s.Settings.Blocks
	if !slices.ContainsFunc(blocks, func(b *config.Block) bool { return b.Kind == "seal" }) {
		// Without a seal block the environment alone can configure a seal.
		switch label := env.first("VAULT_SEAL_TYPE"); {
		case label.hidden:
			out = append(out, block{name: "the seal of " + label.from})
		case label.text != "":
			blocks = append(slices.Clip(blocks), &config.Block{Kind: "seal", Type: strings.ToLower(label.text)})
		case env.first("VAULT_HSM_LIB").from != "":
			blocks = append(slices.Clip(blocks), &config.Block{Kind: "seal", Type: "pkcs11"})
		}
	}
	for _, b := range blocks {
		if row := rowOf(b.Kind, b.Type); row != nil || needsRow(b.Kind) {
			out = append(out, block{name: b.Name(), row: row, texts: b.Texts, env: env})
		}
	}
	return out
}

// full returns the name of one of the block's settings in the whole configuration.
func (b block) full(name string) string { return strings.TrimPrefix(b.name+"."+name, ".") }

// values returns the values of a setting that the server uses. There are several for repeated blocks (retry_join).
func (b block) values(s setting) []value {
	if v := b.env.first(s.override); v.from != "" {
		return []value{v}
	}
	var out []value
	for _, text := range b.texts(s.name) {
		if text != "" {
			out = append(out, value{text: text, from: b.full(s.name)})
		}
	}
	if v := b.env.first(s.fallback); len(out) == 0 && v.from != "" {
		return []value{v}
	}
	return out
}

// get returns the value of a setting, or of a variable if the name is in upper case.
func (b block) get(name string) value {
	if name == strings.ToUpper(name) {
		return b.env.first(name)
	}
	s := setting{name: name}
	if i := slices.IndexFunc(b.row.settings, func(s setting) bool { return s.name == name }); i >= 0 {
		s = b.row.settings[i]
	}
	if values := b.values(s); len(values) > 0 {
		return values[len(values)-1]
	}
	return value{}
}

// Unknown lists the blocks whose type the table does not contain, each as a reason for a report.
func (s Server) Unknown() []error {
	var out []error
	for _, b := range s.blocks() {
		if b.row == nil {
			out = append(out, fmt.Errorf("%s is of a type that hostcheck does not know", b.name))
		}
	}
	return out
}

// File is a file or a directory that a server reads.
type File struct {
	Path     string // as the server sees it, so it may be relative
	From     string // the setting or the variable that names it
	Private  bool   // it contains keys or credentials; otherwise only its integrity matters
	Optional bool   // a library tries this file by default, and it need not exist
}

// Files lists the files with keys or credentials, and the other files that the server trusts. The errors say why the
// list may be incomplete.
func (s Server) Files() (files []File, unknown []error) {
	unknown = s.Unknown()
	add := func(f File) {
		switch i := slices.IndexFunc(files, func(have File) bool { return have.Path == f.Path }); {
		case f.Path == "" || !isPath(f.Path):
		case i < 0:
			files = append(files, f)
		default: // one file can contain a certificate and its key
			files[i].Private, files[i].Optional = files[i].Private || f.Private, files[i].Optional && f.Optional
		}
	}
	for _, b := range s.blocks() {
		if b.row == nil || strings.HasPrefix(b.name, "listener.") && isOn(b.get("tls_disable").text) {
			continue
		}
		for _, one := range append(slices.Clip(b.row.settings), setting{name: "retry_join.auto_join", is: database}) {
			values := b.values(one)
			if home := s.Environment.Values["HOME"]; len(values) == 0 && one.usual != "" && home != "" {
				add(File{Path: path.Join(home, one.usual[1:]), From: b.name, Private: one.is == keyFile, Optional: true})
			}
			for _, v := range values {
				if v.hidden && (one.is == keyFile || one.is == trustedFile || one.is == database) {
					unknown = append(unknown, v.unknown())
				}
				for _, f := range filesIn(one.is, v) {
					add(f)
				}
			}
		}
	}
	return files, unknown
}

// filesIn lists the files that a value names.
func filesIn(is role, v value) []File {
	switch is {
	case keyFile, trustedFile:
		if !strings.HasPrefix(v.text, "env://") {
			return []File{{Path: strings.TrimPrefix(v.text, "file://"), From: v.from, Private: is == keyFile}}
		}
	case secretOrRef:
		if file, ok := strings.CutPrefix(v.text, "file://"); ok {
			return []File{{Path: file, From: v.from, Private: true}}
		}
	case database:
		var out []File
		for _, a := range argumentsOf(v.text) {
			if a.name != "sslrootcert" || a.text != "system" {
				out = append(out, filesIn(arguments[a.name], value{text: a.text, from: v.from})...)
			}
		}
		return out
	}
	return nil
}

func (v value) unknown() error {
	return fmt.Errorf("the value of the variable %s is not known", v.from)
}

// Replaced lists the settings of the file that a variable replaces, as "VARIABLE replaces setting". A variable that is
// known to be empty or to have the same value replaces nothing.
func (s Server) Replaced() []string {
	var out []string
	for _, b := range s.blocks() {
		if b.row == nil {
			continue
		}
		for _, one := range b.row.settings {
			v := b.env.first(one.override)
			differs := func(text string) bool {
				if one.is == database {
					text = withoutCredentials(text)
				}
				same := config.Same(text, v.text) || strings.HasPrefix(one.name, "log_") && strings.EqualFold(text, v.text)
				return text != "" && (v.hidden || !same)
			}
			if v.from != "" && slices.ContainsFunc(b.texts(one.name), differs) {
				out = append(out, v.from+" replaces "+b.full(one.name))
			}
		}
	}
	return slices.Compact(out)
}

func isOn(text string) bool {
	on, _ := config.Bool(text)
	return on
}

// Known reports whether the table contains a type of block: "storage" and "consul".
func Known(kind, label string) bool { return rowOf(kind, label) != nil }
