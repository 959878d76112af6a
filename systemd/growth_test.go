package systemd_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/conventions/surface"
	"github.com/strongroom/strongroom/internal/node/datadisk"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

// partition is an entry of a partition table, in sectors.
type partition struct {
	Name, Type, UUID string
	Start, Size      int64
}

// diskFile is a disk that the real systemd-repart partitions.
type diskFile struct {
	*testing.T
	path string
}

func newDiskFile(t *testing.T, size int64) diskFile {
	t.Helper()
	d := diskFile{t, filepath.Join(t.TempDir(), "disk.raw")}
	if err := os.WriteFile(d.path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	d.resize(size)
	return d
}

func (d diskFile) resize(size int64) {
	d.Helper()
	if err := os.Truncate(d.path, size); err != nil {
		d.Fatal(err)
	}
}

// table returns no partitions for a disk without a table.
func (d diskFile) table() []partition {
	d.Helper()
	stdout, _, err := run(d.T, "sfdisk", "--json", d.path)
	if err != nil {
		return nil
	}
	var listed struct {
		PartitionTable struct{ Partitions []partition }
	}
	if err := json.Unmarshal([]byte(stdout), &listed); err != nil {
		d.Fatalf("%v\n%s", err, stdout)
	}
	return listed.PartitionTable.Partitions
}

func labelsOf(table []partition) (labels []string) {
	for _, p := range table {
		labels = append(labels, p.Name)
	}
	return labels
}

// needsPrivileges are the settings that need root, loop devices or a TPM. They affect only the content of new partitions.
var needsPrivileges = regexp.MustCompile(`(?m)^(Format|Encrypt)=.*\n`)

// repart runs systemd-repart with the definitions in these directories of a root.
func (d diskFile) repart(r root, directories ...string) {
	d.Helper()
	args := []string{"--dry-run=no", "--empty=allow", "--seed=random", "--discard=no", d.path}
	for _, dir := range directories {
		files, _ := filepath.Glob(r.at(dir) + "/*.conf")
		for _, f := range files {
			text, err := os.ReadFile(f)
			if err != nil {
				d.Fatal(err)
			}
			r.write(d.T, filepath.Join(dir, filepath.Base(f)), needsPrivileges.ReplaceAllString(string(text), ""), 0o644)
		}
		args = append(args, "--definitions="+r.at(dir))
	}
	if _, stderr, err := run(d.T, "systemd-repart", args...); err != nil {
		d.Fatalf("%v\n%s", err, stderr)
	}
}

// boot does to the disk what the units of a root do: strongroom-partitions.service, systemd-repart.service and strongroom-data.service.
func (d diskFile) boot(r root) []partition {
	d.Helper()
	for _, dir := range []string{"/run", "/sys"} {
		if err := os.RemoveAll(r.at(dir)); err != nil {
			d.Fatal(err)
		}
	}
	r.mkdir(d.T, "/sys/block/sda")
	for i, p := range d.table() {
		r.write(d.T, fmt.Sprintf("/sys/block/sda/sda%d/uevent", 9+i), "PARTNAME="+p.Name+"\n", 0o644) // sda10 follows sda9
	}
	if _, err := datadisk.Arrange(r.dir); err != nil {
		d.Fatal(err)
	}
	d.repart(r, "/etc/repart.d", "/run/repart.d", "/usr/lib/repart.d")
	if _, err := os.Stat(r.at("/usr/lib/strongroom/repart.d")); err == nil && !slices.Contains(labelsOf(d.table()), "strongroom-audit") {
		d.repart(r, "/run/strongroom/repart.d", "/usr/lib/strongroom/repart.d")
	}
	return d.table()
}

// releasedRoot has the definitions with which the releases up to 0.2.0 partitioned disks.
func releasedRoot(t *testing.T, p control.Profile) root {
	t.Helper()
	sample := "partitions/clear"
	if isEncrypted(p) {
		sample = "partitions/encrypted"
	}
	frozen := surface.Directory(t, sample)
	forServer := strings.NewReplacer("vault", p.Server)
	r := root{dir: t.TempDir()}
	for _, dir := range []string{"/usr/lib/repart.d/", "/usr/lib/strongroom/repart.d/"} {
		for _, path := range must.Get(filepath.Glob(frozen + dir + "*.conf")) {
			r.write(t, dir+forServer.Replace(filepath.Base(path)), forServer.Replace(string(must.Get(os.ReadFile(path)))), 0o644)
		}
	}
	return r
}

func isEncrypted(p control.Profile) bool { return p.Parameters["data_encryption"] == "tpm" }

// everyLayout runs a test for both servers, with and without encryption.
func everyLayout(t *testing.T, test func(t *testing.T, p control.Profile, r root)) {
	for _, p := range []control.Profile{checktest.Profile(), checktest.OpenBaoProfile()} {
		for _, encryption := range []string{"none", "tpm"} {
			p.Parameters = map[string]string{"data_encryption": encryption}
			t.Run(p.Server+" data_encryption="+encryption, func(t *testing.T) { test(t, p, newRootOf(t, p)) })
		}
	}
}

// smallDisk has an audit partition that is smaller than the data partition may be, so that the wrong definition does not fit it.
const smallDisk = 1300 << 20

func TestEnlargedDiskGivesAllNewSpaceToData(t *testing.T) {
	everyLayout(t, func(t *testing.T, p control.Profile, r root) {
		size := int64(smallDisk)
		d := newDiskFile(t, size)
		want := d.boot(r)
		data := slices.Index(labelsOf(want), "strongroom-"+p.Server)
		if len(want) != 3 || data < 0 {
			t.Fatalf("the first boot has created %+v", want)
		}
		for _, more := range []int64{0, 1 << 30, 100 << 30} {
			size += more
			d.resize(size)
			want[data].Size += more / 512
			if diff := cmp.Diff(want, d.boot(r)); diff != "" {
				t.Fatalf("with %d bytes more, want, got:\n%s", more, diff)
			}
		}
		// After a return to the previous image the partitions stay as they are.
		if diff := cmp.Diff(want, d.boot(releasedRoot(t, p))); diff != "" {
			t.Errorf("with the released definitions, want, got:\n%s", diff)
		}
	})
}

// A disk that a release has partitioned ends up with the table that it would have under that release, enlarged or not.
func TestDiskOfAnEarlierReleaseIsTreatedAsBefore(t *testing.T) {
	everyLayout(t, func(t *testing.T, p control.Profile, r root) {
		released := releasedRoot(t, p)
		d, twin := newDiskFile(t, smallDisk), newDiskFile(t, smallDisk)
		first := d.boot(released)
		twin.boot(released)
		for _, size := range []int64{smallDisk, 100 << 30} {
			d.resize(size)
			twin.resize(size)
			want := twin.boot(released)
			for i := range want {
				want[i].UUID = first[i].UUID
			}
			if diff := cmp.Diff(want, d.boot(r)); diff != "" || len(want) != 3 {
				t.Errorf("%d bytes, %d partitions, want, got:\n%s", size, len(want), diff)
			}
		}
	})
}

// In either order, a partition that was deleted is created again with its own label, and the others stay.
func TestOnlyTheMissingPartitionIsCreated(t *testing.T) {
	p := checktest.Profile()
	r := newRootOf(t, p)
	for name, creator := range map[string]root{"this release": r, "an earlier release": releasedRoot(t, p)} {
		for _, label := range []string{"strongroom-audit", "strongroom-vault"} {
			t.Run(label+" of "+name, func(t *testing.T) {
				d := newDiskFile(t, 8<<30)
				before := d.boot(creator)
				if _, stderr, err := run(t, "sfdisk", "--no-reread", "--no-tell-kernel", "--delete", d.path, fmt.Sprint(1+slices.Index(labelsOf(before), label))); err != nil {
					t.Fatalf("%v\n%s", err, stderr)
				}
				after := d.boot(r)
				if diff := cmp.Diff(slices.Sorted(slices.Values(labelsOf(before))), slices.Sorted(slices.Values(labelsOf(after)))); diff != "" {
					t.Fatalf("want, got:\n%s", diff)
				}
				for _, was := range before {
					is := after[slices.Index(labelsOf(after), was.Name)]
					if was.Name != label && (is.UUID != was.UUID || is.Start != was.Start || is.Size < was.Size) {
						t.Errorf("%+v has become %+v", was, is)
					}
				}
				if diff := cmp.Diff(after, d.boot(r)); diff != "" {
					t.Errorf("the next boot, want, got:\n%s", diff)
				}
			})
		}
	}
}

// A template that was written for an earlier release may replace or amend 50-vault.conf. It gets one data partition, of the size that it asks for.
func TestSiteKeepsItsDefinitionOfTheDataPartition(t *testing.T) {
	const limit = "[Partition]\nSizeMaxBytes=1G\n"
	const whole = limit + "Type=linux-generic\nLabel=strongroom-vault\n"
	for _, c := range []struct {
		profile    control.Profile
		path, text string
	}{
		{checktest.Profile(), "/usr/lib/repart.d/50-vault.conf", whole},
		{checktest.Profile(), "/etc/repart.d/50-vault.conf", whole},
		{checktest.Profile(), "/etc/repart.d/50-vault.conf.d/size.conf", limit},
		{encrypted(), "/usr/lib/strongroom/repart.d/50-vault.conf", whole},
	} {
		t.Run(c.path, func(t *testing.T) {
			r := newRootOf(t, c.profile)
			r.write(t, c.path, c.text, 0o644)
			d := newDiskFile(t, 8<<30)
			table := d.boot(r)
			data := slices.Index(labelsOf(table), "strongroom-vault")
			if len(table) != 3 || data < 0 || table[data].Size != 1<<30/512 {
				t.Errorf("the partitions are %+v", table)
			}
		})
	}
}

// systemd 257 refuses to run while /var asks for the padding that the encrypted partitions have taken. Older versions do not mind.
func TestPaddingEndsOnceTheEncryptedPartitionsExist(t *testing.T) {
	p := checktest.Profile()
	p.Parameters = map[string]string{"data_encryption": "tpm"}
	r, d := newRootOf(t, p), newDiskFile(t, smallDisk)
	for boot, want := range []int{0, 1} {
		d.boot(r)
		if found, _ := filepath.Glob(r.at("/run/repart.d") + "/52-var.conf.d/*.conf"); len(found) != want {
			t.Errorf("boot %d has the drop-ins %q for /var, want %d", boot+1, found, want)
		}
	}
}
