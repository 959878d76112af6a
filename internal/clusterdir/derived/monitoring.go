package derived

import (
	"bytes"
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"text/template"

	"github.com/strongroom/strongroom/docs/monitoring"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

const (
	monitoringDir  = "monitoring"
	prometheusFile = monitoringDir + "/prometheus.yml"
	rulesFile      = monitoringDir + "/" + monitoring.RulesFile

	generatedMark = "# imagebuild up writes this file. To keep your own edits, delete this line."
	// unmarkedRules is the SHA-256 of the rules that the release cbeeee6f wrote.
	unmarkedRules = "2fa847b27558ae3e82ad27fb34fcb0df07c999fee7c87ad816bd4e8a55aebf23"
)

//go:embed prometheus.tmpl
var prometheusTemplate string

// Monitoring returns the files for Prometheus, by their names in the directory.
func (f Facts) Monitoring() (map[string][]byte, error) {
	jobs := bytes.NewBufferString(generatedMark + "\n")
	data := map[string]any{"Hostname": f.Hostname, "Discovery": strings.Split(strings.TrimSpace(f.Discovery), "\n")}
	err := template.Must(template.New("").Parse(prometheusTemplate)).Execute(jobs, data)
	return map[string][]byte{prometheusFile: jobs.Bytes(), rulesFile: []byte(generatedMark + "\n" + monitoring.Rules)}, err
}

// UpdateMonitoring writes those files, unless people have taken them over or have deleted their folder. The rules belong to
// the nodes' release, so only a run that changes the cluster replaces them.
func (f Facts) UpdateMonitoring(r *clusterdir.Run, changesCluster bool) error {
	if _, err := os.Stat(r.Dir.Path(monitoringDir)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	files, err := f.Monitoring()
	if err != nil {
		return err
	}
	for _, name := range []string{prometheusFile, rulesFile} {
		present, err := text.ReadFile(r.Dir.Path(name))
		isMissing := errors.Is(err, fs.ErrNotExist)
		mayReplace := isGenerated(present) && (name != rulesFile || changesCluster)
		if isMissing || mayReplace && !bytes.Equal(present, files[name]) {
			err = write(r, name, files[name])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func isGenerated(content []byte) bool {
	return bytes.HasPrefix(content, []byte(generatedMark)) || fmt.Sprintf("%x", sha256.Sum256(content)) == unmarkedRules
}

// compareTargets examines scrape jobs that up does not write.
func (f Facts) compareTargets(dir clusterdir.Directory) Differences {
	content, _ := text.ReadFile(dir.Path(prometheusFile)) // Without the file, nothing is stated.
	found := regexp.MustCompile(`(?:[0-9.]{7,}|\[[0-9a-f:]+\]):9810`).FindAllIndex(content, -1)
	if len(found) == 0 || len(f.Targets) == 0 || isGenerated(content) {
		return nil
	}
	const fix = "correct the targets, or delete the file, so that up writes it from then on"
	at := func(offset int) Place {
		return Place{dir.Path(prometheusFile), 1 + bytes.Count(content[:offset], []byte("\n"))}
	}
	var all Differences
	for _, target := range f.Targets {
		if !bytes.Contains(content, []byte(target)) {
			all = append(all, at(found[0][0]).Differs(NeedsEdit, fix, "the scrape targets lack %s", target))
		}
	}
	for _, span := range found {
		if target := content[span[0]:span[1]]; !slices.Contains(f.Targets, string(target)) {
			all = append(all, at(bytes.Index(content, target)).Differs(NeedsEdit, fix, "no machine has the scrape target %s", target))
		}
	}
	return all
}
