// Package install writes the disk image of a netboot bundle or an ISO to the disk of the machine that has booted from
// it. Source and target are arguments of the signed kernel command line, which may leave the target to a [Rack].
// Inside a distribution's installer, a [Carried] order states them.
package install

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"path"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/node/datadisk"
)

// Kernel arguments. Those that name a unit boot into the installation instead of the server.
const (
	diskArgument   = "strongroom.install_disk"
	imageArgument  = "strongroom.install_image"
	digestArgument = "strongroom.install_sha256"
	sizeArgument   = "strongroom.install_bytes"
	vlanArgument   = "strongroom.install_vlan"

	unitArgument        = "systemd.unit=strongroom-install.target"
	offlineUnitArgument = "systemd.unit=strongroom-install-offline.target"
)

// Image is the installed disk image, up to the end of the last partition. The rest of a baked disk is zeros and the backup of the partition table,
// which systemd-repart creates again at the end of the disk.
type Image struct {
	SHA256 string // hex
	Size   int64  // bytes
	Disk   int64  // minimum size of the disk in bytes, with the partitions of the first boot
	Block  int64  // logical block size of the disk in bytes; 0 for 512
}

// Selector parses a selector. Without a text, it selects the only disk that is large enough for the image.
func (i Image) Selector(text string) (datadisk.Selector, error) {
	return datadisk.ParseSelector(cmp.Or(text, fmt.Sprintf("size:%d-1000000TB", i.Disk)))
}

// Order describes an installation.
type Order struct {
	Disk  datadisk.Selector // zero: see [Order.AsksRack]
	URL   string            // of the image, or InMemory
	Image Image
	VLAN  int // in which the installer asks for DHCP; 0: none
}

// CheckVLAN returns an error unless a number is the tag of a VLAN.
func CheckVLAN(tag int) error {
	if tag < 1 || tag > 4094 {
		return fmt.Errorf("invalid VLAN %d: must be between 1 and 4094", tag)
	}
	return nil
}

// RackDisk stands in place of a selector if "imagebuild rack" names each machine's disk.
const RackDisk = "rack"

// ParseDisk parses a selector, or [RackDisk].
func ParseDisk(text string) (datadisk.Selector, error) {
	if text == RackDisk {
		return datadisk.Selector{}, nil
	}
	return datadisk.ParseSelector(text)
}

// AsksRack reports whether the server of the image is "imagebuild rack", which names the disk and supplies a seed.
func (o Order) AsksRack() bool { return o.Disk == datadisk.Selector{} }

// ParseBase parses the URL of the directory with the images.
func ParseBase(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	switch {
	case err != nil:
		return nil, errors.New("invalid URL")
	case u.Scheme != "https" || u.Host == "" || u.User != nil || u.RawQuery != "" || u.Fragment != "" || u.RawPath != "":
		return nil, fmt.Errorf("invalid URL %q: must be an https URL without user, query and fragment", text)
	case strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune("\"'$`\\&|;#", r) }):
		return nil, fmt.Errorf("invalid URL %q: it has characters that are not allowed on a command line", text)
	}
	return u, nil
}

// ImageURL returns the URL of a file in the directory.
func ImageURL(base, name string) (string, error) {
	u, err := ParseBase(base)
	if err != nil {
		return "", err
	}
	u.Path = path.Join("/", u.Path, name)
	return u.String(), nil
}

// Arguments returns the kernel arguments.
func (o Order) Arguments() string {
	unit := unitArgument
	if o.URL == InMemory {
		unit = offlineUnitArgument
	}
	disk := o.Disk.String()
	if o.AsksRack() {
		disk = RackDisk
	}
	sizes := fmt.Sprintf("%d,%d", o.Image.Size, o.Image.Disk)
	if o.Image.Block != 0 {
		sizes += fmt.Sprint(",", o.Image.Block)
	}
	arguments := fmt.Sprintf("%s %s=%s %s=%s %s=%s %s=%s", unit, diskArgument, disk, imageArgument, o.URL,
		digestArgument, o.Image.SHA256, sizeArgument, sizes)
	if o.VLAN != 0 {
		arguments += fmt.Sprintf(" %s=%d", vlanArgument, o.VLAN)
	}
	return arguments
}

// FromCommandLine parses the kernel arguments. rootHash is that of the image to install. Duplicate arguments are
// errors, because one of them may not be part of the signed command line.
func FromCommandLine(line string) (o Order, rootHash string, err error) {
	given := map[string][]string{}
	for word := range strings.FieldsSeq(line) {
		name, value, _ := strings.Cut(word, "=")
		given[name] = append(given[name], value)
	}
	one := func(name string) string {
		if len(given[name]) != 1 {
			err = errors.Join(err, fmt.Errorf("kernel argument %s: given %d times, want once", name, len(given[name])))
			return ""
		}
		return given[name][0]
	}
	selector, digest, sizes := one(diskArgument), one(digestArgument), one(sizeArgument)
	o.URL, rootHash = one(imageArgument), one("roothash")
	if err != nil {
		return Order{}, "", err
	}
	invalid := func(name string, err error) (Order, string, error) {
		return Order{}, "", fmt.Errorf("kernel argument %s: %w", name, err)
	}
	if o.Disk, err = ParseDisk(selector); err != nil {
		return invalid(diskArgument, err)
	}
	if _, err := ParseBase(o.URL); err != nil && (o.URL != InMemory || o.AsksRack()) {
		return invalid(imageArgument, err)
	}
	if !isDigest(digest) {
		return invalid(digestArgument, fmt.Errorf("invalid SHA-256 %q", digest))
	}
	if !isDigest(rootHash) {
		return invalid("roothash", fmt.Errorf("invalid root hash %q", rootHash))
	}
	if tags, tagged := given[vlanArgument]; tagged {
		o.VLAN, err = strconv.Atoi(strings.Join(tags, " "))
		if err := cmp.Or(err, CheckVLAN(o.VLAN)); err != nil {
			return invalid(vlanArgument, err)
		}
	}
	o.Image.SHA256 = digest
	size, disk, _ := strings.Cut(sizes, ",")
	disk, block, hasBlock := strings.Cut(disk, ",")
	if o.Image.Size, err = parseBytes(size); err == nil {
		o.Image.Disk, err = parseBytes(disk)
	}
	if err == nil && hasBlock {
		o.Image.Block, err = parseBytes(block)
	}
	if err != nil {
		return invalid(sizeArgument, err)
	}
	if o.Image.Size <= firstMiB || o.Image.Disk < o.Image.Size+firstMiB {
		return invalid(sizeArgument, fmt.Errorf("invalid sizes: image %d bytes, disk %d bytes", o.Image.Size, o.Image.Disk))
	}
	return o, rootHash, nil
}

func isDigest(s string) bool {
	return len(s) == 64 && strings.Trim(s, "0123456789abcdef") == ""
}

// parseBytes parses a size in bytes that is a multiple of the block size.
func parseBytes(text string) (int64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n <= 0 || n%datadisk.BlockSize != 0 || n > 1<<50 {
		return 0, fmt.Errorf("invalid size %q: must be a multiple of %d", text, datadisk.BlockSize)
	}
	return n, nil
}

// HashTree returns the UUID of the partition with the hash tree of a root hash.
func HashTree(rootHash string) string {
	_, tree := gpt.RootUUIDs(rootHash)
	return tree
}
