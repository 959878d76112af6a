package bake

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/catalogue/profile"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/download"
	"github.com/strongroom/strongroom/internal/image/lock"
)

const defaultDistribution = "debian/trixie"

// recipe is what up needs to know of a template and its lock. The defaults are those of the builder.
type recipe struct {
	*template
	spec       image.Spec // only what selects the packages and the tools
	choice     profile.Choice
	server     serverSource
	plugins    []pluginSource
	hostcheck  string // empty: the one that belongs to this program
	installURL string
	// named are files that go into the image, and may lie outside [clusterdir.TemplateDir].
	named         []string
	lock          *lock.File // nil before the first bake
	lockAttribute *hclsyntax.Attribute
}

// serverSource is a release to download, or a local file.
type serverSource struct {
	product           server.Product
	release           download.Request
	mirrorCA, keyFile string
	binary            string               // empty for a release
	attribute         *hclsyntax.Attribute // that names binary
	// pin is the attribute that selects the program, and pinned its value: a version, or the SHA-256 of the local file.
	pin    *hclsyntax.Attribute
	pinned string
}

type pluginSource struct {
	plugins.Plugin
	binary    string
	attribute *hclsyntax.Attribute // that names binary
}

func readRecipe(dir clusterdir.Directory) (*recipe, error) { return readRecipeWithout(dir, "") }

func readRecipeWithout(dir clusterdir.Directory, withheld string) (*recipe, error) {
	t, err := readTemplate(dir, withheld)
	if err != nil {
		return nil, err
	}
	var mistakes []error
	top := block{&hclsyntax.Body{Blocks: t.blocks}, t, &mistakes}
	sources := top.all("source", "strongroom-image")
	if len(sources) != 1 {
		return nil, hints.With(fmt.Errorf("%s contains %d sources of the type strongroom-image", dir.Path(clusterdir.TemplateDir), len(sources)),
			"keep exactly one, and move other templates out of that directory")
	}
	source := sources[0]
	c := &recipe{template: t, lockAttribute: source.Attributes["lock_file"]}
	c.checkConventions(source)
	c.readServer(top, source)
	c.readProfile(source)
	c.readPackages(source)
	c.readPrograms(source)
	for _, netboot := range source.all("netboot") {
		c.installURL = netboot.text("install_url")
	}
	for _, secureBoot := range source.all("secure_boot") {
		c.named = append(c.named, secureBoot.path("certificate"))
	}
	if err := errors.Join(mistakes...); err != nil {
		return nil, err
	}
	locked, err := lock.Read(dir.Path(LockFile))
	if errors.Is(err, fs.ErrNotExist) {
		return c, nil
	}
	if err != nil {
		return nil, hints.With(fmt.Errorf("read the lock: %w", err), "restore "+dir.Path(LockFile)+" from version control")
	}
	c.lock = &locked
	return c, nil
}

// checkConventions checks the attributes through which up and Packer work together.
func (c *recipe) checkConventions(source block) {
	if !source.refersTo("image_version", "var."+versionVariable) {
		source.refuse(source.SrcRange, "up cannot set the image's version", "write image_version = var."+versionVariable)
	}
	if source.path("lock_file") != c.dir.Path(LockFile) {
		source.refuse(source.SrcRange, "up would not find the lock", `write lock_file = "${path.root}/`+lock.Name+`"`)
	}
	if source.path("output_directory") != c.dir.Path(clusterdir.ImageDir) {
		source.refuse(source.SrcRange, "up would not find the image", `write output_directory = "${path.root}/../`+clusterdir.ImageDir+`"`)
	}
}

func (c *recipe) readServer(top, source block) {
	var blocks []block
	for _, product := range server.Products {
		for _, b := range source.all(product.ID) {
			c.server.product = product
			blocks = append(blocks, b)
		}
	}
	if len(blocks) != 1 {
		source.refuse(source.SrcRange, fmt.Sprintf("the image has %d servers", len(blocks)), "write one block vault or openbao")
		return
	}
	b := blocks[0]
	if releases := top.all("data", "strongroom-release"); len(releases) == 1 && b.refersTo("binary", "data.strongroom-release") {
		c.server.readRelease(releases[0])
		return
	}
	c.server.binary = b.path("binary")
	c.server.attribute = b.Attributes["binary"]
	c.server.pin = b.Attributes["sha256"]
	c.server.pinned = strings.ToLower(b.text("sha256"))
	if c.server.binary == "" || c.server.pinned == "" {
		b.refuse(b.SrcRange, "the server's program is not pinned", "set binary to its path, and sha256 to what sha256sum prints for it")
	}
}

func (s *serverSource) readRelease(b block) {
	s.pin = b.Attributes["version"]
	s.pinned = strings.TrimPrefix(b.text("version"), "v")
	s.mirrorCA = b.path("mirror_ca")
	s.keyFile = b.path("key_file")
	s.release = download.Request{
		Product: b.text("product"), Mirror: b.text("mirror"), Fingerprints: b.list("fingerprints"),
		Cache: b.path("cache_directory"), Offline: b.flag("offline"),
	}
	// Packer reports mistakes in these two.
	s.release.At, _ = time.Parse(time.RFC3339, b.text("valid_at"))
	s.release.Timeout, _ = time.ParseDuration(b.text("timeout"))
	if err := checkRelease(s.pinned, s.release.Mirror); err != nil {
		b.refuse(b.SrcRange, hints.Render(err), "correct the block (see imagebuild help packer)")
	}
}

func (c *recipe) readProfile(source block) {
	c.choice = profile.Choice{
		Profile:      cmp.Or(source.text("profile"), c.server.product.ID+"/vm"),
		Layout:       distribution.Immutable,
		Distribution: cmp.Or(source.text("distribution"), defaultDistribution),
		Parameters:   map[string]string{},
		NodeConfigCA: source.path("node_config_ca"),
		SiteControls: source.paths("site_controls"),
		Waivers:      source.path("waivers"),
	}
	source.decode("parameters", cty.Map(cty.String), &c.choice.Parameters)
	if len(source.all("slots")) > 0 {
		c.choice.Parameters[baseline.Slots] = baseline.TwoSlots
	}
	c.named = append(c.named, c.dir.Path(clusterdir.SigningPublicKey), c.choice.NodeConfigCA, c.choice.Waivers)
	c.named = append(c.named, c.choice.SiteControls...)
}

func (c *recipe) readPackages(source block) {
	packages, err := image.PackageNames(source.list("packages"))
	if err != nil {
		source.refuse(source.Attributes["packages"].NameRange, "packages: "+hints.Render(err), "list the names of Debian's packages")
	}
	if source.flag("network_firmware") {
		packages = append(packages, image.NetworkFirmware(c.choice.Distribution)...)
	}
	c.spec = image.Spec{
		Distribution:   c.choice.Distribution,
		Architecture:   cmp.Or(source.text("architecture"), image.AMD64),
		Mirror:         source.text("mirror"),
		SecurityMirror: source.text("security_mirror"),
		Snapshot:       source.text("snapshot"),
		Packages:       packages,
		ShipsLogs:      c.choice.Parameters[baseline.LogShipping] == baseline.JournalUpload,
		Hardware:       strings.HasSuffix(c.choice.Profile, "/metal"),
		Formats:        source.list("formats"),
		OutputDir:      c.dir.Path(clusterdir.ImageDir),
		CacheDir:       cmp.Or(source.path("cache_directory"), cacheDir(c.dir, "image")),
	}
	if c.spec.Formats == nil {
		c.spec.Formats = []string{image.FormatRaw, image.FormatQCOW2}
	}
	c.spec.Epoch, err = image.SourceDateEpoch(c.spec.Snapshot)
	if err := cmp.Or(err, image.ValidateForLock(c.spec)); err != nil {
		source.refuse(source.SrcRange, hints.Render(err), "correct the block (see imagebuild help packer)")
	}
}

func (c *recipe) readPrograms(source block) {
	c.hostcheck = source.path("hostcheck")
	for _, b := range source.all("plugin") {
		p := plugins.Plugin{Type: b.text("type"), Name: b.text("name"), SHA256: strings.ToLower(b.text("sha256"))}
		if version := b.text("version"); version != "" {
			p.Version = "v" + strings.TrimPrefix(version, "v")
		}
		p.Command = cmp.Or(b.text("command"), p.DefaultCommand())
		if p.SHA256 == "" {
			b.refuse(b.SrcRange, "the plugin's program is not pinned", "set sha256 to what sha256sum prints for it")
		}
		c.plugins = append(c.plugins, pluginSource{p, b.path("source"), b.Attributes["source"]})
	}
}

// cacheDir returns a directory of the cache that the plugin uses too.
func cacheDir(dir clusterdir.Directory, name string) string {
	cache, err := image.UserCache()
	if err != nil {
		cache = dir.Path(clusterdir.OutDir + "/cache")
	}
	absolute, _ := filepath.Abs(cache)
	return filepath.Join(cmp.Or(absolute, cache), name)
}
