package scaffold

import (
	"bytes"
	"embed"
	"maps"
	"slices"
	"strings"
	"text/template"

	"github.com/strongroom/strongroom/docs/monitoring"
)

//go:embed *.tmpl
var templates embed.FS

// addCompanions adds the files that are for people, git and Prometheus, and that up does not read.
func (d *draft) addCompanions() error {
	parsed, err := template.New("").Funcs(template.FuncMap{"item": markdownItem}).ParseFS(templates, "*.tmpl")
	if err != nil {
		return err
	}
	data := struct {
		*Result
		Machines, Ignored, Discovery []string
	}{
		Result:    d.result("."),
		Machines:  slices.Sorted(maps.Keys(d.platform.Files)),
		Ignored:   d.platform.Ignored,
		Discovery: strings.Split(strings.TrimSpace(d.platform.Discovery), "\n"),
	}
	for name, source := range map[string]string{
		"README.md":                 "readme.tmpl",
		".gitignore":                "gitignore.tmpl",
		".gitattributes":            "gitattributes.tmpl",
		"monitoring/prometheus.yml": "prometheus.tmpl",
	} {
		var content bytes.Buffer
		if err := parsed.ExecuteTemplate(&content, source, data); err != nil {
			return err
		}
		d.files[name] = content.Bytes()
	}
	d.files["monitoring/"+monitoring.RulesFile] = []byte(monitoring.Rules)
	return nil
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
