package inspect

import (
	"bytes"
	"cmp"
	"context"
	"debug/pe"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/disk/fat"
	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/catalogue/plugins"
	"github.com/strongroom/strongroom/internal/image/inspect/disk"
	"github.com/strongroom/strongroom/internal/image/inspect/squashfs"
)

// DiffSchema versions the document.
const DiffSchema = "strongroom.imagediff/v1"

// Diff lists the differences between two disks. Their file formats do not matter.
type Diff struct {
	Schema    string    `json:"schema"`
	A         string    `json:"a"`
	B         string    `json:"b"`
	Identical bool      `json:"identical"`
	First     *Region   `json:"first,omitempty"`   // the first byte that differs
	Regions   []Region  `json:"regions"`           // every part of the disk that differs, with its first byte
	Files     []Change  `json:"files"`             // in the root, by path
	Packages  []Change  `json:"packages"`          // by name
	Plugins   []Change  `json:"plugins,omitempty"` // by type, name and version
	Controls  []Touched `json:"controls"`          // that own a changed file
	Owners    []Touched `json:"by_package"`        // packages that own one, if the image has dpkg's file lists

	// SBOMsOnly means that no disks were compared. Files then contains only programs.
	SBOMsOnly bool `json:"sboms_only,omitempty"`
}

// Region is a part of the disk that differs, with its first different byte.
type Region struct {
	Name    string `json:"name"`   // "partition 2 (strongroom-root)", "primary partition table"
	At      int64  `json:"at"`     // byte offset in disk A
	Offset  int64  `json:"offset"` // byte offset in the region
	Message string `json:"says,omitempty"`
	File    string `json:"file,omitempty"`    // that the byte belongs to
	Control string `json:"control,omitempty"` // that owns that file
}

// Change is a file or package that was added, removed or changed.
type Change struct {
	Name    string `json:"name"`
	Kind    string `json:"kind"` // "added", "removed", "changed"
	A       string `json:"a,omitempty"`
	B       string `json:"b,omitempty"`
	Control string `json:"control,omitempty"`
	Package string `json:"package,omitempty"`
}

// Touched is a control or a package with its changed files.
type Touched struct {
	Name  string   `json:"name"`
	Files []string `json:"files"`
}

// side is one of the two images.
type side struct {
	in      *inspector
	disk    *disk.Disk
	table   *gpt.Table
	parts   []gpt.Partition
	owners  *overlay.Tree     // from the baseline in the root; nil without one
	owning  map[string]string // path → package, from dpkg's file lists
	plugins []plugins.Plugin  // from the baseline
}

// Compare compares the disks of two images.
func Compare(ctx context.Context, a, b string) (*Diff, error) {
	d := &Diff{Schema: DiffSchema, A: a, B: b}
	var sides [2]*side
	for i, name := range []string{a, b} {
		s, err := openSide(name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		defer s.in.close()
		sides[i] = s
	}
	at, differs, err := difference(ctx, sides[0].disk, sides[1].disk)
	if err != nil {
		return nil, err
	}
	d.Identical = !differs
	if differs {
		for _, s := range sides {
			s.read(ctx)
		}
		if err := d.compare(ctx, sides[0], sides[1], at); err != nil {
			return nil, err
		}
	}
	d.Regions, d.Files, d.Packages = filled(d.Regions), filled(d.Files), filled(d.Packages)
	d.Controls, d.Owners = filled(d.Controls), filled(d.Owners)
	return d, nil
}

// openSide opens a disk, or the first one of a bake's output directory.
func openSide(name string) (*side, error) {
	in := &inspector{Inspection: &Inspection{}}
	text, err := readLimited(filepath.Join(name, manifestName))
	if err == nil {
		m, err := parseManifest(text)
		if err != nil {
			return nil, err
		}
		if len(m.Files) == 0 {
			return nil, errors.New("no disk to compare")
		}
		in.Root = &Root{}
		in.manifestPackages(m)
		name = filepath.Join(name, filepath.FromSlash(m.Files[0].Name))
	}
	d, err := disk.Open(name)
	if err != nil {
		return nil, err
	}
	in.closers = append(in.closers, d)
	return &side{in: in, disk: d}, nil
}

// read reads what maps bytes of the disk to partitions, files, packages and controls. Errors are ignored: the byte comparison works without.
func (s *side) read(ctx context.Context) {
	table, err := gpt.Read(s.disk, s.disk.Size)
	if err != nil || table.Best() == nil {
		return
	}
	s.table, s.parts = table, table.Best().Partitions
	for _, p := range s.parts {
		if p.IsRoot() && s.in.root == nil {
			s.in.root = partitionDevice(s.disk, p)
		}
	}
	if s.in.root == nil {
		return
	}
	tree, err := readTree(s.in.root)
	if err != nil {
		return
	}
	s.in.tree = tree
	listed := s.in.Root
	s.in.Root = &Root{}
	s.in.packages()
	s.in.sboms()
	if s.in.Root.PackagesBy != dpkgStatus && listed != nil {
		s.in.Root = listed
	}
	s.owning = dpkgLists(tree)
	if b, _, err := s.in.baseline(); err == nil {
		s.plugins, _ = plugins.Of(b.Profile.Parameters)
		if owners, err := b.Overlay(); err == nil {
			s.owners = owners
		}
	}
}

// dpkgLists maps each path to its package.
func dpkgLists(tree *squashfs.FS) map[string]string {
	const dir = "var/lib/dpkg/info"
	owning := map[string]string{}
	list, err := tree.ReadDir(dir)
	if err != nil {
		return owning
	}
	for _, e := range list {
		name, ok := strings.CutSuffix(e.Name(), ".list")
		if !ok {
			continue
		}
		text, err := fs.ReadFile(tree, dir+"/"+e.Name())
		if err != nil {
			continue
		}
		name, _, _ = strings.Cut(name, ":")
		for line := range strings.Lines(string(text)) {
			owning[strings.TrimSpace(line)] = name
		}
	}
	return owning
}

// control returns the control that owns a path.
func (s *side) control(path string) string {
	if s.owners == nil {
		return ""
	}
	return s.owners.Owner(path)
}

func (d *Diff) compare(ctx context.Context, a, b *side, at int64) error {
	if err := d.files(ctx, a, b); err != nil {
		return err
	}
	d.packages(a, b)
	d.Plugins = pluginChanges(a.plugins, b.plugins)
	if err := d.regions(ctx, a, b, at); err != nil {
		return err
	}
	first := Region{Name: "the disk", At: at, Offset: at}
	if i := slices.IndexFunc(d.Regions, func(r Region) bool { return r.At == at }); i >= 0 {
		first = d.Regions[i]
	} else if at == min(a.disk.Size, b.disk.Size) {
		first.Message = fmt.Sprintf("the disks are %d and %d bytes long", a.disk.Size, b.disk.Size)
	}
	d.First = &first
	return nil
}

// regions compares the parts of the disks, each with the one of the same name.
func (d *Diff) regions(ctx context.Context, a, b *side, at int64) error {
	if a.table == nil || b.table == nil {
		return nil
	}
	sector := a.table.Sector
	for _, r := range []struct {
		name       string
		start, end int64
	}{{"protective MBR", 0, sector}, {"primary partition table", sector, 34 * sector}} {
		i, differs, err := differs(ctx, io.NewSectionReader(a.disk, r.start, r.end-r.start), io.NewSectionReader(b.disk, r.start, r.end-r.start))
		if err != nil {
			return err
		}
		if differs {
			found := Region{Name: r.name, At: r.start + i, Offset: i}
			if r.start > 0 {
				found.Message = d.tableDifferences(a, b)
			}
			d.Regions = append(d.Regions, found)
		}
	}
	parts := slices.Clone(a.parts)
	slices.SortFunc(parts, func(x, y gpt.Partition) int { return cmp.Compare(x.Start, y.Start) })
	for _, p := range parts {
		dev := partitionDevice(a.disk, p)
		j := slices.IndexFunc(b.parts, func(q gpt.Partition) bool { return q.Label == p.Label && q.Type == p.Type })
		if j < 0 {
			d.Regions = append(d.Regions, Region{Name: dev.name, At: p.Start, Message: "only in the first image"})
			continue
		}
		other := partitionDevice(b.disk, b.parts[j])
		i, different, err := differs(ctx, dev.SectionReader, other.SectionReader)
		if err != nil {
			return err
		}
		if different {
			r := Region{Name: dev.name, At: p.Start + i, Offset: i}
			d.explain(&r, p, a, b, dev, other)
			d.Regions = append(d.Regions, r)
		}
	}
	for _, q := range b.parts {
		if !slices.ContainsFunc(a.parts, func(p gpt.Partition) bool { return q.Label == p.Label && q.Type == p.Type }) {
			d.Regions = append(d.Regions, Region{Name: partitionDevice(b.disk, q).name, At: q.Start, Message: "only in the second image"})
		}
	}
	backup := a.disk.Size - 33*sector
	if a.disk.Size == b.disk.Size && at >= backup {
		d.Regions = append(d.Regions, Region{Name: "backup partition table", At: at, Offset: at - backup})
	} else if len(d.Regions) == 0 {
		d.Regions = append(d.Regions, Region{Name: "unallocated space", At: at, Offset: at})
	}
	return nil
}

// tableDifferences lists the differing fields of two partition tables.
func (d *Diff) tableDifferences(a, b *side) string {
	x, y := a.table.Best(), b.table.Best()
	var out []string
	if x.Disk != y.Disk {
		out = append(out, "disk GUID")
	}
	for _, p := range x.Partitions {
		i := slices.IndexFunc(y.Partitions, func(q gpt.Partition) bool { return q.Number == p.Number })
		if i < 0 {
			out = append(out, fmt.Sprintf("partition %d is only in the first image", p.Number))
			continue
		}
		q := y.Partitions[i]
		for _, field := range []struct {
			name string
			same bool
		}{{"UUID", p.UUID == q.UUID}, {"start", p.Start == q.Start}, {"size", p.Size == q.Size}, {"label", p.Label == q.Label}, {"type", p.Type == q.Type}} {
			if !field.same {
				out = append(out, fmt.Sprintf("%s of partition %d (%s)", field.name, p.Number, p.Label))
			}
		}
	}
	return strings.Join(out, ", ")
}

// explain finds the file that the first different byte of a partition belongs to.
func (d *Diff) explain(r *Region, p gpt.Partition, a, b *side, dev, other *device) {
	switch {
	case p.Type == gpt.TypeESP:
		r.File, r.Message = espByte(dev, other, r.Offset)
	case p.IsRoot() && a.in.tree != nil && b.in.tree != nil:
		r.Message = "the compressed content differs from here on"
		if f, control := d.fileAt(a, b, r.Offset); f != "" {
			r.File, r.Control = f, control
		}
	case p.IsRootVerity():
		r.Message = "the hash tree differs because the root does"
	}
}

// fileAt finds the changed file whose content is stored at, or next after, a byte of the root. Of the files that share a fragment there,
// it returns a changed one.
func (d *Diff) fileAt(a, b *side, at int64) (file, control string) {
	type candidate struct {
		place int64
		name  string
	}
	var list []candidate
	for _, c := range d.Files {
		name := strings.TrimPrefix(c.Name, "/")
		for _, s := range []*side{a, b} {
			if n, err := s.in.tree.LookUp(name); err == nil && n.Mode.IsRegular() {
				if slices.Contains(s.in.tree.Owners(at, at+1), n) {
					return c.Name, c.Control
				}
				if place := s.in.tree.Place(n); place >= at {
					list = append(list, candidate{place, c.Name})
				}
			}
		}
	}
	if len(list) == 0 {
		return "", ""
	}
	first := slices.MinFunc(list, func(x, y candidate) int { return cmp.Compare(x.place, y.place) })
	i := slices.IndexFunc(d.Files, func(c Change) bool { return c.Name == first.name })
	return first.name, d.Files[i].Control
}

// espByte finds the file that a byte of the EFI system partition belongs to, and for a program the section.
func espByte(dev, other *device, at int64) (file, message string) {
	f, err := fat.Read(dev, dev.Size())
	if err != nil {
		return "", ""
	}
	for _, x := range f.Files {
		offset, ok := x.Offset(at)
		if !ok {
			continue
		}
		message = fmt.Sprintf("byte %d of the file", offset)
		if p, err := pe.NewFile(x.Reader()); err == nil {
			defer p.Close()
			for _, s := range p.Sections {
				if offset >= int64(s.Offset) && offset < int64(s.Offset)+int64(s.Size) {
					message += ", in section " + s.Name
				}
			}
		}
		if g, err := fat.Read(other, other.Size()); err == nil {
			if y, ok := g.Find(x.Path); ok {
				message += changedSections(x, y)
			}
		}
		return "/" + x.Path, message
	}
	return "", "file system metadata"
}

// changedSections lists the sections in which two programs differ.
func changedSections(x, y *fat.File) string {
	sums := func(f *fat.File) map[string]string {
		k := &kernel{file: f.Reader(), text: map[string]string{}}
		if k.read() != nil {
			return nil
		}
		out := map[string]string{}
		for _, s := range k.Sections {
			out[s.Name] = s.SHA256
		}
		return out
	}
	a, b := sums(x), sums(y)
	if a == nil || b == nil {
		return ""
	}
	var names []string
	for _, name := range slices.Sorted(maps.Keys(a)) {
		if a[name] != b[name] {
			names = append(names, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(b)) {
		if _, both := a[name]; !both {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return "; all sections are identical"
	}
	return "; changed sections: " + strings.Join(names, ", ")
}

// files compares the trees.
func (d *Diff) files(ctx context.Context, a, b *side) error {
	if a.in.tree == nil || b.in.tree == nil {
		return nil
	}
	names := map[string]bool{}
	for _, s := range []*side{a, b} {
		for _, n := range s.in.tree.Nodes {
			names[n.Path] = true
		}
	}
	controls, owners := map[string][]string{}, map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if err := ctx.Err(); err != nil {
			return err
		}
		x, errA := a.in.tree.LookUp(name)
		y, errB := b.in.tree.LookUp(name)
		path := "/" + strings.TrimPrefix(name, ".")
		c := Change{Name: path, Control: cmp.Or(b.control(path), a.control(path)), Package: cmp.Or(b.owning[path], a.owning[path])}
		switch {
		case errA != nil:
			c.Kind = "added"
		case errB != nil:
			c.Kind = "removed"
		default:
			var err error
			if c.A, c.B, err = changed(a.in.tree, b.in.tree, x, y); err != nil {
				return err
			}
			if c.A == c.B {
				continue
			}
			c.Kind = "changed"
		}
		d.Files = append(d.Files, c)
		if c.Control != "" {
			controls[c.Control] = append(controls[c.Control], path)
		}
		if c.Package != "" {
			owners[c.Package] = append(owners[c.Package], path)
		}
	}
	d.Controls, d.Owners = touched(controls), touched(owners)
	return nil
}

func touched(files map[string][]string) []Touched {
	var out []Touched
	for _, name := range slices.Sorted(maps.Keys(files)) {
		out = append(out, Touched{name, files[name]})
	}
	return out
}

// changed describes the first difference between two files; for identical files, both descriptions are the same.
func changed(a, b *squashfs.FS, x, y *squashfs.Node) (string, string, error) {
	describe := func(n *squashfs.Node) string {
		if n.Mode&fs.ModeSymlink != 0 {
			return fmt.Sprintf("link to %s, %d:%d", n.Target, n.UID, n.GID)
		}
		return fmt.Sprintf("%v %d:%d device %x capability %x", n.Mode, n.UID, n.GID, n.Device, n.Capability)
	}
	p, q := describe(x), describe(y)
	if p != q || !x.Mode.IsRegular() {
		return p, q, nil
	}
	if x.Size != y.Size {
		return fmt.Sprintf("%d bytes", x.Size), fmt.Sprintf("%d bytes", y.Size), nil
	}
	at, different, err := differs(context.Background(), a.Reader(x), b.Reader(y))
	if err != nil || !different {
		return "", "", err
	}
	var one, two [1]byte
	if _, err := a.Reader(x).ReadAt(one[:], at); err != nil {
		return "", "", err
	}
	if _, err := b.Reader(y).ReadAt(two[:], at); err != nil {
		return "", "", err
	}
	return fmt.Sprintf("byte %d is %02x", at, one[0]), fmt.Sprintf("byte %d is %02x", at, two[0]), nil
}

// packages compares the lists of packages.
func (d *Diff) packages(a, b *side) {
	if a.in.Root == nil || b.in.Root == nil {
		return
	}
	versions := func(list []Package) map[string]string {
		out := map[string]string{}
		for _, p := range list {
			out[p.Name] = p.Version
		}
		return out
	}
	d.Packages = changesByName(versions(a.in.Root.Packages), versions(b.in.Root.Packages))
}

// pluginChanges compares two lists of plugins by what the cluster's catalogue must agree with.
func pluginChanges(a, b []plugins.Plugin) []Change {
	files := func(list []plugins.Plugin) map[string]string {
		out := map[string]string{}
		for _, p := range list {
			out[p.String()] = p.Command + " " + p.SHA256
		}
		return out
	}
	return changesByName(files(a), files(b))
}

// changesByName lists the names whose values differ.
func changesByName(x, y map[string]string) (changes []Change) {
	names := maps.Clone(x)
	maps.Copy(names, y)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		c := Change{Name: name, A: x[name], B: y[name], Kind: "changed"}
		switch {
		case c.A == c.B:
			continue
		case c.A == "":
			c.Kind = "added"
		case c.B == "":
			c.Kind = "removed"
		}
		changes = append(changes, c)
	}
	return changes
}

// differs finds the first different byte. If one part is longer, that is where the shorter one ends.
func differs(ctx context.Context, a, b *io.SectionReader) (int64, bool, error) {
	x, y := make([]byte, 256<<10), make([]byte, 256<<10)
	shorter := min(a.Size(), b.Size())
	for at := int64(0); at < shorter; {
		if err := ctx.Err(); err != nil {
			return 0, false, err
		}
		n := min(int64(len(x)), shorter-at)
		for _, s := range []struct {
			r   *io.SectionReader
			buf []byte
		}{{a, x[:n]}, {b, y[:n]}} {
			if _, err := s.r.ReadAt(s.buf, at); err != nil && !errors.Is(err, io.EOF) {
				return 0, false, err
			}
		}
		if !bytes.Equal(x[:n], y[:n]) {
			i := 0
			for x[i] == y[i] {
				i++
			}
			return at + int64(i), true, nil
		}
		at += n
	}
	return shorter, a.Size() != b.Size(), nil
}
