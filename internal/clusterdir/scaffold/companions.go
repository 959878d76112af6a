package scaffold

import (
	"bytes"
	"embed"
	"maps"
	"slices"
	"strings"
	"text/template"

	"github.com/strongroom/strongroom/internal/clusterdir/derived"
)

//go:embed *.tmpl
var templates embed.FS

// addCompanions adds the files that are for people, git and Prometheus.
func (d *draft) addCompanions() error {
	parsed, err := template.New("").Funcs(template.FuncMap{"item": markdownItem}).ParseFS(templates, "*.tmpl")
	if err != nil {
		return err
	}
	data := struct {
		*Result
		Machines, Ignored []string
	}{
		Result:   d.result("."),
		Machines: slices.Sorted(maps.Keys(d.platform.Files)),
		Ignored:  d.platform.Ignored,
	}
	for name, source := range map[string]string{
		"README.md":      "readme.tmpl",
		".gitignore":     "gitignore.tmpl",
		".gitattributes": "gitattributes.tmpl",
	} {
		var content bytes.Buffer
		if err := parsed.ExecuteTemplate(&content, source, data); err != nil {
			return err
		}
		d.files[name] = content.Bytes()
	}
	files, err := derived.Facts{Cluster: d.settings.Cluster, Hostname: d.settings.Hostname, Discovery: d.platform.Discovery}.Monitoring()
	maps.Copy(d.files, files)
	return err
}

// markdownItem sets the commands of an advice apart as a block of code.
func markdownItem(advice string) string {
	sentence, commands, found := strings.Cut(advice, "\n")
	item := "* " + strings.ReplaceAll(sentence, "<", `\<`)
	if found {
		item += "\n\n" + commands
	}
	return item
}
