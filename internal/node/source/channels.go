package source

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/strongroom/strongroom/internal/base/disk/volume"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/all"
	"github.com/strongroom/strongroom/internal/cloud/cloudinit"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/seed"
)

// found is a seed as a channel has delivered it. Nobody has checked its signature yet.
type found struct {
	cloud.Seed
	// medium says that it comes from a volume. Attaching one may take less than control of the hypervisor.
	medium bool
}

// The files that may contain node.hcl or a whole seed. The first that contains node.hcl is used.
var (
	ownFiles    = []string{seed.Config, node.CredentialConfig, "strongroom.seed"}
	sharedFiles = []string{"user-data", "vendor-data"} // They may be meant for cloud-init.
)

// readChannels returns the seeds of all channels, and an error for each one that cannot be read.
func (s *Sources) readChannels() (seeds []found, errs []error) {
	add := func(source string, one cloud.Seed, err error, medium bool) {
		if err != nil {
			if !errors.Is(err, cloud.ErrNotFound) {
				errs = append(errs, fmt.Errorf("cannot read %s: %w", source, err))
			}
			return
		}
		seeds = append(seeds, found{one, medium})
		for _, name := range slices.Concat(ownFiles, sharedFiles) {
			content, _ := cloudinit.Unpack(one.Files[name]) // config reports a damaged file.
			if v := packed(content); v != nil {
				inner, err := readVolume(v, one.Source+":"+name)
				if err != nil {
					errs = append(errs, fmt.Errorf("cannot read the seed in %s:%s: %w", one.Source, name, err))
					continue
				}
				seeds = append(seeds, found{inner, medium})
			}
		}
	}
	for _, p := range all.Providers() {
		if p.Channel != nil && p.Channel.Read != nil {
			one, err := p.Channel.Read(s.thisMachine(), seed.Credentials())
			add("the settings of "+p.Name, one, err, false)
		}
	}
	devices, err := os.ReadDir(s.path("/sys/class/block"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		errs = append(errs, fmt.Errorf("cannot list the disks: %w", err))
	}
	for _, d := range devices {
		one, err := s.readDevice(d.Name())
		add("the volume on /dev/"+d.Name(), one, err, true)
	}
	return seeds, errs
}

// readDevice returns cloud.ErrNotFound unless the device has the label of a channel.
func (s *Sources) readDevice(name string) (cloud.Seed, error) {
	// These are made by the node itself, or slow to say that they are empty.
	for _, prefix := range []string{"dm-", "loop", "ram", "zram", "fd"} {
		if strings.HasPrefix(name, prefix) {
			return cloud.Seed{}, cloud.ErrNotFound
		}
	}
	// Without O_NONBLOCK, an empty optical drive would close its tray and wait.
	device, err := os.OpenFile(s.path("/dev/"+name), os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if errors.Is(err, fs.ErrPermission) {
		return cloud.Seed{}, err
	}
	if err != nil {
		return cloud.Seed{}, cloud.ErrNotFound
	}
	defer device.Close()
	v, err := volume.Open(device)
	if err != nil { // An empty drive fails too.
		return cloud.Seed{}, cloud.ErrNotFound
	}
	return readVolume(v, v.Label+"@"+name)
}

func readVolume(v *volume.Volume, source string) (cloud.Seed, error) {
	channel := all.Providers().ChannelOf(v.Label)
	if channel == nil {
		return cloud.Seed{}, cloud.ErrNotFound
	}
	files, err := v.Files()
	if err != nil {
		return cloud.Seed{}, err
	}
	one, err := channel.FromVolume(files)
	one.Source = source
	return one, err
}

// packed returns the volume that a value contains, or nil.
func packed(content []byte) *volume.Volume {
	v, _ := volume.Open(bytes.NewReader(content))
	return v
}

// config returns the seed's node.hcl, which is empty if there is none, and notes on the files that it has passed over.
func (f found) config() (d Document, skipped []string, err error) {
	attribute := regexp.MustCompile(`(?m)^\s*\w+\s*=`)
	for _, name := range slices.Concat(ownFiles, sharedFiles) {
		if len(bytes.TrimSpace(f.Files[name])) == 0 {
			continue
		}
		source := f.Source + ":" + name
		content, err := cloudinit.Unpack(f.Files[name])
		if packed(content) != nil {
			continue
		}
		decoded, foreign := AsText(Document{source, content})
		switch {
		case slices.Contains(sharedFiles, name) && (foreign != nil || !attribute.Match(decoded.Content)):
			skipped = append(skipped, source+" is ignored, because it is not a node.hcl")
		case err != nil:
			return Document{}, nil, fmt.Errorf("%s: %w", name, err)
		case len(content) > node.MaxConfigSize:
			return Document{}, nil, fmt.Errorf("%s is larger than %d KiB", name, node.MaxConfigSize>>10)
		case d.Content != nil:
			skipped = append(skipped, source+" is ignored, because "+d.Source+" takes precedence")
		default:
			d = Document{source, content}
		}
	}
	return d, skipped, nil
}

// credentials returns the seed's credentials, and notes on files that only look like one.
func (f found) credentials() (files map[string][]byte, skipped []string, err error) {
	files = map[string][]byte{}
	for _, name := range slices.Sorted(maps.Keys(f.Files)) {
		switch {
		case slices.Contains(seed.Credentials(), name):
			files[name] = f.Files[name]
		case strings.HasPrefix(name, "strongroom.") && name != seed.Signature && !slices.Contains(ownFiles, name):
			skipped = append(skipped, fmt.Sprintf("%s: %q is ignored, because no credential has this name", f.Source, name))
		}
	}
	return files, skipped, seed.CheckSize(files)
}

// readSetting returns a file that the bake has written for the reader of seeds, or nil.
func (s *Sources) readSetting(name string) ([]byte, error) {
	content, err := text.ReadFile(s.path("/usr/lib/strongroom/" + name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return content, err
}
