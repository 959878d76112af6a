package image

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/safeurl"
	"github.com/strongroom/strongroom/internal/image/lock"
)

// apt runs the host's apt with its own configuration and state in the work directory, independent of the host's packages and sources.
type apt struct {
	box *sandbox
	dir string // in the work directory
}

// aptConfig is its apt.conf(5). ForceEssential keeps apt from treating itself as essential, since the tree has no apt.
const aptConfig = `Dir %[1]q;
Dir::State "state/";
Dir::State::status %[2]q;
Dir::Cache "cache/";
Dir::Etc::Trusted "/etc/apt/trusted.gpg";
Dir::Etc::TrustedParts "/etc/apt/trusted.gpg.d/";
APT::Architecture %[3]q;
APT::Architectures { %[3]q; };
APT::Install-Recommends "false";
APT::Sandbox::User "root";
APT::Update::Error-Mode "any";
Acquire::Languages "none";
Acquire::Retries "2";
Acquire::http::Timeout "20";
pkgCacheGen::ForceEssential ",";
`

// openApt writes the configuration. close removes configuration and state.
func openApt(box *sandbox, s Spec) (*apt, error) {
	a := &apt{box: box, dir: "apt"}
	for _, dir := range []string{"etc/apt/apt.conf.d", "etc/apt/preferences.d", "state/lists/partial", "cache/archives/partial"} {
		if err := box.files.MkdirAll(path.Join(a.dir, dir), 0o755); err != nil {
			return nil, err
		}
	}
	config := fmt.Sprintf(aptConfig, box.path(a.dir)+"/", box.path(a.dir, "status"), s.Architecture)
	if s.Snapshot != "" {
		config += "Acquire::Check-Valid-Until \"false\";\n"
	}
	for _, host := range directHosts(archives(s)) {
		config += fmt.Sprintf("Acquire::http::Proxy::%s \"DIRECT\";\n", host)
	}
	for name, text := range map[string]string{
		"apt.conf": config,
		"status":   "",
	} {
		if err := box.files.WriteFile(path.Join(a.dir, name), []byte(text), 0o644); err != nil {
			return nil, err
		}
	}
	return a, nil
}

func (a *apt) output(ctx context.Context, argv ...string) ([]byte, error) {
	cmd := a.box.command(ctx, argv...)
	cmd.Env = append(cmd.Env, "APT_CONFIG="+a.box.path(a.dir, "apt.conf"))
	return a.box.output(cmd)
}

// update reads the indexes of archives.
func (a *apt) update(ctx context.Context, from []archive) error {
	if err := a.box.files.WriteFile(path.Join(a.dir, "etc/apt/sources.list"), []byte(strings.Join(sources(from), "\n")+"\n"), 0o644); err != nil {
		return err
	}
	if _, err := a.output(ctx, "apt-get", "--quiet", "update"); err != nil {
		return fmt.Errorf("cannot read the archive's indexes: %w", err)
	}
	return nil
}

func (a *apt) close() error { return a.box.files.RemoveAll(a.dir) }

// Resolve queries the archive for the packages of a spec and returns a lock with them. It ignores the spec's lock file.
func Resolve(ctx context.Context, s Spec, log *slog.Logger) (_ lock.File, err error) {
	if err := requireTools(s); err != nil {
		return lock.File{}, err
	}
	programs, err := InspectBinariesFor(s.Architecture, s.Binaries)
	if err != nil {
		return lock.File{}, err
	}
	if s.CacheDir, err = filepath.Abs(s.CacheDir); err != nil {
		return lock.File{}, fmt.Errorf("cannot resolve %s: %w", s.CacheDir, err)
	}
	if err := os.MkdirAll(s.CacheDir, 0o755); err != nil {
		return lock.File{}, fmt.Errorf("cannot create the cache directory: %w", err)
	}
	box, err := openSandbox(s.CacheDir, resolveRoom, log)
	if err != nil {
		return lock.File{}, err
	}
	defer func() { err = errors.Join(err, box.close()) }()
	resolved, err := resolve(ctx, box, s)
	if err != nil {
		return lock.File{}, err
	}
	return resolved.with(s, programs), nil
}

// resolveRoom is the memory for the archive's indexes.
const resolveRoom = 256 << 20

// resolution is the response of the archive: packages for a lock, and the timestamp of a snapshot that has them.
type resolution struct {
	packages []lock.Package
	archives []lock.Archive
	snapshot string
}

// with returns a lock for a spec.
func (r resolution) with(s Spec, programs []InstalledBinary) lock.File {
	f := lock.File{
		Schema: lock.Schema, Builder: s.Builder, Distribution: s.Distribution, Architecture: s.Architecture, Snapshot: r.snapshot, Epoch: s.Epoch.Unix(),
		Requested: lock.Requested{Builder: builderPackages(s), Template: s.Packages},
		Packages:  r.packages, Archives: r.archives,
	}
	for _, p := range programs {
		f.Programs = append(f.Programs, lock.Program{Path: p.Path, SHA256: p.SHA256, Size: p.Size})
	}
	return f
}

// resolve queries the archive.
func resolve(ctx context.Context, box *sandbox, s Spec) (_ resolution, err error) {
	a, err := openApt(box, s)
	if err != nil {
		return resolution{}, fmt.Errorf("cannot prepare apt: %w", err)
	}
	defer func() { err = errors.Join(err, a.close()) }()
	from := archives(s)
	if err := a.update(ctx, from); err != nil {
		return resolution{}, explainArchive(err, s)
	}
	updates, err := a.updates(ctx, s)
	if err != nil {
		return resolution{}, err
	}
	if len(updates) > 0 {
		from = append(from, updates...)
		if err := a.update(ctx, from); err != nil {
			return resolution{}, hints.With(explainArchive(err, s), securityHint)
		}
	}
	if err := a.addFirmware(ctx, s, from); err != nil {
		return resolution{}, err
	}
	suite := distributions[s.Distribution].suite
	// The same pattern as in mmdebstrap: the essential packages of the suite, in their newest version from all archives.
	essential := "?narrow(?or(?archive(^" + suite + "$),?codename(^" + suite + "$)),?architecture(" + s.Architecture + "),?essential)"
	listing, err := a.output(ctx, slices.Concat([]string{"apt-get", "--quiet=2", "--print-uris", "install", essential},
		packagesOf(s), ifAvailable(microcodeOf(s)))...)
	if err != nil {
		return resolution{}, explainArchive(fmt.Errorf("cannot resolve the packages: %w", err), s)
	}
	wanted, err := parseURIs(string(listing), from)
	if err != nil {
		return resolution{}, err
	}
	show := []string{"apt-cache", "show"}
	for _, p := range wanted {
		show = append(show, p.Name+"="+p.Version)
	}
	stanzas, err := a.output(ctx, show...)
	if err != nil {
		return resolution{}, fmt.Errorf("cannot read the archive's indexes: %w", err)
	}
	r := resolution{snapshot: s.Snapshot}
	if r.packages, err = describe(wanted, stanzas); err != nil {
		return resolution{}, err
	}
	if r.archives, err = a.releases(); err != nil {
		return resolution{}, err
	}
	if r.snapshot == "" {
		published := slices.MaxFunc(r.archives, func(a, b lock.Archive) int { return a.Updated.Compare(b.Updated) }).Updated
		r.snapshot = published.Add(snapshotDelay).UTC().Format(snapshotLayout)
	}
	return r, nil
}

const (
	snapshotLayout = "20060102T150405Z"

	// snapshotDelay is the longest time until snapshot.debian.org has a new publication: it takes four snapshots a day.
	snapshotDelay = 6 * time.Hour
)

var releaseName = regexp.MustCompile(`_dists_(.+)_(?:In)?Release$`)

// releases reads the Release files of the suites, sorted by name. There is at least one.
func (a *apt) releases() ([]lock.Archive, error) {
	lists := path.Join(a.dir, "state/lists")
	dir, err := a.box.files.Open(lists)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	names, err := dir.Readdirnames(-1)
	if err != nil {
		return nil, err
	}
	var out []lock.Archive
	for _, name := range names {
		suite := releaseName.FindStringSubmatch(name)
		if suite == nil {
			continue
		}
		f, err := a.box.files.Open(path.Join(lists, name))
		if err != nil {
			return nil, err
		}
		release, err := readRelease(f)
		f.Close()
		if err != nil {
			return nil, fmt.Errorf("cannot read the archive's %s: %w", name, err)
		}
		release.Suite = suite[1]
		out = append(out, release)
	}
	if len(out) == 0 {
		return nil, errors.New("no Release file from the archive")
	}
	slices.SortFunc(out, func(a, b lock.Archive) int { return strings.Compare(a.Suite, b.Suite) })
	return out, nil
}

// readRelease reads the dates of a Release file.
func readRelease(r io.Reader) (lock.Archive, error) {
	var out lock.Archive
	for s := bufio.NewScanner(r); s.Scan(); {
		name, value, _ := strings.Cut(s.Text(), ": ")
		date := map[string]*time.Time{"Date": &out.Updated, "Valid-Until": &out.ValidUntil}[name]
		if date == nil {
			continue
		}
		parsed, err := time.Parse(time.RFC1123, strings.TrimSpace(value))
		if err != nil {
			return lock.Archive{}, err
		}
		*date = parsed.UTC()
	}
	if out.Updated.IsZero() {
		return lock.Archive{}, errors.New("no Date field")
	}
	return out, nil
}

// parseURIs reads the output of apt-get --print-uris: 'URI' NAME_VERSION_ARCHITECTURE.deb SIZE [DIGEST].
func parseURIs(text string, from []archive) ([]lock.Package, error) {
	var out []lock.Package
	for line := range strings.Lines(text) {
		f := strings.Fields(line)
		if len(f) < 3 || !strings.HasPrefix(f[0], "'") {
			return nil, fmt.Errorf("unexpected output of apt-get: %q, want a URI, a file name and a size", strings.TrimSpace(line))
		}
		parts := strings.Split(strings.TrimSuffix(f[1], ".deb"), "_")
		size, err := strconv.ParseInt(f[2], 10, 64)
		if err != nil || len(parts) != 3 {
			return nil, fmt.Errorf("unexpected output of apt-get: %q, want NAME_VERSION_ARCHITECTURE.deb and a size", strings.TrimSpace(line))
		}
		p := lock.Package{Name: parts[0], Architecture: parts[2], Size: size}
		if p.Version, err = url.PathUnescape(parts[1]); err != nil {
			return nil, fmt.Errorf("unexpected output of apt-get: version %q: %w", parts[1], err)
		}
		uri := safeurl.Text(strings.Trim(f[0], "'")) // apt escapes credentials in its own way.
		length := 0
		for _, a := range from {
			root := strings.Replace(safeurl.Text(a.root), "file:///", "file:/", 1) + "/"
			rest, ok := strings.CutPrefix(strings.Replace(uri, "file:///", "file:/", 1), root)
			// One archive may be below another, and a mirror may have both in one, where the directory tells them apart.
			if !ok || len(root) < length || len(root) == length && !strings.HasPrefix(rest, "pool/updates/") {
				continue
			}
			length, p.Archive = len(root), a.name
			if p.Path, err = url.PathUnescape(rest); err != nil {
				return nil, fmt.Errorf("unexpected output of apt-get: URI %q: %w", uri, err)
			}
		}
		if p.Archive == "" {
			return nil, fmt.Errorf("unexpected output of apt-get: package %s is at %s, which is in none of the archives", p.Name, uri)
		}
		out = append(out, p)
	}
	return out, nil
}

// describe adds the digests from the archive's indexes, whose signature apt has verified.
func describe(wanted []lock.Package, stanzas []byte) ([]lock.Package, error) {
	digests := map[string]string{} // by name and path
	for stanza := range bytes.SplitSeq(stanzas, []byte("\n\n")) {
		fields := map[string]string{}
		for line := range strings.Lines(string(stanza)) {
			if name, value, ok := strings.Cut(line, ":"); ok && !strings.HasPrefix(line, " ") {
				fields[name] = strings.TrimSpace(value)
			}
		}
		digests[fields["Package"]+" "+fields["Version"]+" "+fields["Filename"]] = fields["SHA256"]
	}
	for i, p := range wanted {
		sum := digests[p.Name+" "+p.Version+" "+p.Path]
		if sum == "" {
			return nil, fmt.Errorf("no SHA-256 for %s %s in the archive's index", p.Name, p.Version)
		}
		wanted[i].SHA256 = sum
	}
	return wanted, nil
}
