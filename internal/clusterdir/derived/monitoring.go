package derived

import (
	"bytes"
	_ "embed"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"text/template"

	"github.com/strongroom/strongroom/docs/monitoring"
	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

const (
	monitoringDir  = "monitoring"
	prometheusFile = monitoringDir + "/prometheus.yml"
	rulesFile      = monitoringDir + "/" + monitoring.RulesFile

	generatedMark = "# imagebuild up writes this file. To keep your own edits, delete this line."
)

//go:embed prometheus.tmpl
var prometheusTemplate string

// nameLabels are the labels in which the discoveries of Prometheus state the name that a cloud's machine has in status.
// Lists of targets set the label node themselves.
var nameLabels = map[string]string{
	"ec2_sd_configs":   "__meta_ec2_instance_id",
	"azure_sd_configs": "__meta_azure_machine_name",
	"gce_sd_configs":   "__meta_gce_instance_name",
}

// Monitoring returns the files for Prometheus, by their names in the directory.
func (f Facts) Monitoring() (map[string][]byte, error) {
	jobs := bytes.NewBufferString(generatedMark + "\n")
	mechanism, _, _ := strings.Cut(f.Discovery, ":")
	data := map[string]any{
		"Cluster": f.Cluster, "Hostname": f.Hostname, "Certificate": clusterdir.PrometheusFile,
		"Discovery": strings.Split(strings.TrimSpace(f.Discovery), "\n"), "NameLabel": nameLabels[mechanism],
	}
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
		mayReplace := isGenerated(markOldRules(present)) && (name != rulesFile || changesCluster)
		if isMissing || mayReplace && !bytes.Equal(present, files[name]) {
			err = write(r, name, files[name])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// CopyPrometheusKey decrypts the certificate for Prometheus into the folder that git ignores. It needs an admin.
func CopyPrometheusKey(r *clusterdir.Run) error {
	if _, err := os.Stat(r.Dir.Path(clusterdir.PrometheusKey)); errors.Is(err, fs.ErrNotExist) {
		return nil // A step of the plan makes it.
	}
	pair, err := r.Access.ReadSecret(clusterdir.PrometheusKey)
	if err != nil {
		return hints.With(err, "restore the file from version control, or delete it, so that up replaces the certificate of Prometheus")
	}
	defer clear(pair)
	path := r.Dir.Path(clusterdir.PrometheusFile)
	earlier, _ := text.ReadFile(path) // Whatever cannot be read is replaced.
	if bytes.Equal(earlier, pair) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	if err := atomicfile.WriteFile(path, pair, 0o600); err != nil {
		return err
	}
	r.Say("Wrote " + path + ". Prometheus needs this certificate and key to read the nodes: see imagebuild help monitoring.")
	return nil
}

// compareCredential examines scrape jobs that up does not write.
func compareCredential(dir clusterdir.Directory) Differences {
	content, _ := text.ReadFile(dir.Path(prometheusFile)) // Without the file, nothing is stated.
	job := bytes.Index(content, []byte("job_name"))
	if job < 0 || isGenerated(content) || regexp.MustCompile(`\b(cert|cert_file|basic_auth)\b`).Match(content) {
		return nil
	}
	fix := "set cert_file and key_file in each tls_config to a copy of " + dir.Path(clusterdir.PrometheusFile) +
		", or delete the file, so that up writes it from then on"
	return Differences{placeInJobs(dir, content, job).Differs(NeedsEdit, fix, "the scrape jobs present no credential, so the nodes refuse them")}
}

func placeInJobs(dir clusterdir.Directory, content []byte, offset int) Place {
	return Place{dir.Path(prometheusFile), 1 + bytes.Count(content[:offset], []byte("\n"))}
}

func isGenerated(content []byte) bool {
	return bytes.HasPrefix(content, []byte(generatedMark))
}

// compareTargets examines scrape jobs that up does not write.
func (f Facts) compareTargets(dir clusterdir.Directory) Differences {
	content, _ := text.ReadFile(dir.Path(prometheusFile)) // Without the file, nothing is stated.
	found := regexp.MustCompile(`(?:[0-9.]{7,}|\[[0-9a-f:]+\]):9810`).FindAllIndex(content, -1)
	if len(found) == 0 || len(f.Targets) == 0 || isGenerated(content) {
		return nil
	}
	const fix = "correct the targets, or delete the file, so that up writes it from then on"
	at := func(offset int) Place { return placeInJobs(dir, content, offset) }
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
