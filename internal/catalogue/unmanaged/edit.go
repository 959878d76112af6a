package unmanaged

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/hcl/ast"
	"github.com/hashicorp/hcl/hcl/parser"

	"github.com/strongroom/strongroom/internal/catalogue/serverconfig"
	"github.com/strongroom/strongroom/internal/vault/config"
)

// The fixes in this file edit the server's configuration with sed. The parser finds the place, and the command names it
// as the n-th match of a pattern, because line numbers change when other fixes are applied. Each command can be run
// twice: Vault refuses a file that has a setting twice. If a file has an unusual form, the fix is a comment.

// set returns the commands that write a setting such as "ui = false" into the top level of the configuration.
func (s *Server) set(setting string) []string {
	manual := []string{"# in " + s.configSource() + ":", "# " + setting}
	var fix []string
	var last *serverconfig.File
	for i := range s.Config.Files {
		f := &s.Config.Files[i]
		items, editable := s.itemsOf(f)
		if f.Settings == nil || f.Settings.Below(nameOf(setting)) == "" {
			if editable {
				last = f
			}
			continue
		}
		command := replacement(f, items, setting)
		if command == "" {
			return manual
		}
		fix = append(fix, command)
	}
	if fix != nil {
		return fix
	}
	if last == nil {
		return manual
	}
	add := "echo " + quote(setting)
	if !bytes.HasSuffix(last.Content, []byte("\n")) {
		add = `printf '\n%s\n' ` + quote(setting)
	}
	return []string{fmt.Sprintf("grep -qxF %s %s || %s >> %[2]s", quote(setting), quote(last.Path), add)}
}

// setIn is set for one block such as "listener.tcp". index counts the blocks of that kind from 0, in the order of the
// files.
func (s *Server) setIn(block string, index int, setting string) []string {
	kind, label, _ := strings.Cut(block, ".")
	where := fmt.Sprintf("the %s %q", kind, label)
	if s.count(block) > 1 {
		where = fmt.Sprintf("%s %q number %d", kind, label, index+1)
	}
	manual := []string{"# in " + where + " of " + s.configSource() + ":", "# " + setting}
	before := 0
	for i := range s.Config.Files {
		f := &s.Config.Files[i]
		have := countIn(f.Settings, block)
		if before += have; index >= before {
			continue
		}
		items, _ := s.itemsOf(f)
		items = slices.DeleteFunc(slices.Clone(items), func(item *ast.ObjectItem) bool { return keysOf(item) != block })
		if len(items) != have {
			return manual
		}
		item := items[index-(before-have)]
		body, ok := item.Val.(*ast.ObjectType)
		if !ok {
			return manual
		}
		command := replacement(f, body.List.Items, setting)
		if len(named(body.List.Items, setting)) == 0 {
			line := "  " + setting
			if have > 1 { // The comment tells this line from the same setting in another block.
				line += fmt.Sprintf(" # %s %d", kind, index+1)
			}
			command = insertion(f, item, line)
		}
		if command == "" {
			return manual
		}
		return []string{command}
	}
	return manual
}

// configSource names the place in which a person changes the configuration.
func (s *Server) configSource() string {
	if s.inPod() {
		return "the configuration in the chart's values or the pod's ConfigMap"
	}
	return quote(s.configFiles()...)
}

// count returns how many blocks such as "listener.tcp" the configuration has.
func (s *Server) count(block string) int {
	n := 0
	for _, f := range s.Config.Files {
		n += countIn(f.Settings, block)
	}
	return n
}

func countIn(settings *config.Settings, block string) int {
	if settings == nil {
		return 0
	}
	return settings.Missing(block + ".-") // No block has a setting of this name.
}

// itemsOf returns the top level of a file that sed can edit: one in HCL, on a file system that can be written.
func (s *Server) itemsOf(f *serverconfig.File) (items []*ast.ObjectItem, editable bool) {
	if f.Settings == nil || slices.Contains(s.readOnlyFiles, f.Path) || bytes.ContainsRune(f.Content, '\r') ||
		bytes.HasPrefix(bytes.TrimSpace(f.Content), []byte("{")) {
		return nil, false
	}
	tree, err := parser.Parse(f.Content)
	if err != nil {
		return nil, false
	}
	list, ok := tree.Node.(*ast.ObjectList)
	if !ok {
		return nil, false
	}
	return list.Items, true
}

// nameOf returns the name of a setting or block as [config.Settings] spells it: "ui", or "audit.file.main".
func nameOf(setting string) string {
	head := setting[:strings.IndexAny(setting+"=", "={")]
	return strings.Join(strings.Fields(strings.ReplaceAll(head, `"`, "")), ".")
}

func keysOf(item *ast.ObjectItem) string {
	keys := make([]string, len(item.Keys))
	for i, key := range item.Keys {
		keys[i] = strings.ToLower(strings.Trim(key.Token.Text, `"`))
	}
	return strings.Join(keys, ".")
}

// named returns the items that have the name of a setting.
func named(items []*ast.ObjectItem, setting string) []*ast.ObjectItem {
	name := nameOf(setting)
	return slices.DeleteFunc(slices.Clone(items), func(item *ast.ObjectItem) bool {
		return !strings.HasPrefix(keysOf(item)+".", name+".")
	})
}

// replacement returns the command that gives the item of that name another value, or "" if there is not exactly one
// such item with a plain value.
func replacement(f *serverconfig.File, items []*ast.ObjectItem, setting string) string {
	assigned := strings.Contains(setting, " = ")
	if items = named(items, setting); len(items) != 1 || !assigned || strings.Contains(setting, "{") {
		return ""
	}
	old, plain := items[0].Val.(*ast.LiteralType)
	if !plain {
		return ""
	}
	key := items[0].Keys[0].Token
	pattern := regexp.QuoteMeta(key.Text) + `\s*=\s*("[^"]*"|[A-Za-z0-9.]+)`
	return sed(f, pattern, key.Pos.Offset, old.Token.Pos.Offset+len(old.Token.Text), sedText.Replace(setting))
}

// insertion returns the command that adds a line at the top of a block, or "" if the block's first line has more in it.
func insertion(f *serverconfig.File, block *ast.ObjectItem, line string) string {
	var pattern string
	for _, key := range block.Keys {
		pattern += regexp.QuoteMeta(key.Token.Text) + `\s*`
	}
	start := block.Pos().Offset
	length := bytes.IndexByte(f.Content[start:], '\n') + 1
	command := sed(f, pattern+`\{ *(#[^\n]*)?\n`, start, start+length, "&"+sedText.Replace(line)+`\n`)
	if command == "" {
		return ""
	}
	return fmt.Sprintf("grep -qxF %s %s || %s", quote(line), quote(f.Path), command)
}

// sedText escapes what has a meaning in the replacement of sed's command s.
var sedText = strings.NewReplacer(`\`, `\\`, "&", `\&`, "~", `\~`)

// sed returns the command that replaces the match of a pattern that covers exactly these bytes, or "" if none does.
func sed(f *serverconfig.File, pattern string, start, end int, with string) string {
	matches := regexp.MustCompile(pattern).FindAllIndex(f.Content, -1)
	n := slices.IndexFunc(matches, func(m []int) bool { return m[0] == start && m[1] == end })
	if n < 0 {
		return ""
	}
	return "sed -i -z -E --follow-symlinks " + quote(fmt.Sprintf("s~%s~%s~%d", pattern, with, n+1)) + " " + quote(f.Path)
}
