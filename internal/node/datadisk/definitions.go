package datadisk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// definitions are the directories from which one run of systemd-repart reads its definitions. A file hides those of the same name in later
// directories, and an empty file defines nothing.
type definitions struct {
	runtime string   // for this boot
	sources []string // the last is the directory of the image's own files
}

var (
	everyBoot = definitions{"run/repart.d", []string{"etc/repart.d", "usr/local/lib/repart.d", "usr/lib/repart.d"}} // systemd-repart.service
	encrypted = definitions{"run/strongroom/repart.d", []string{"usr/lib/strongroom/repart.d"}}                     // strongroom-data.service
)

// The definition of the data partition is 53-SERVER.conf, which sorts after all others: only the last partition of a disk can grow.
const (
	dataLast        = "53-"
	auditDefinition = "51-audit.conf"
)

// keepExisting matches an encrypted partition. It has no label, file system or key, which only a new partition would need.
const keepExisting = "[Partition]\nType=linux-generic\n"

// noPadding gives up the space that /var reserves for the encrypted partitions. Once these have taken it, systemd-repart 257 would fail for lack of it.
var noPadding = file{"52-var.conf.d/60-no-padding.conf", "[Partition]\nPaddingWeight=0\nPaddingMinBytes=0\n"}

// Arrange writes the definitions below /run that systemd-repart needs for the partitions that this machine has, and returns what it has decided; "" if
// the definitions of the image apply as they are. It does not open a disk.
//
// systemd-repart ignores labels: it matches the first partition of a type with the first definition of that type. The partitions for data and audit
// log have the same type, so their definitions must be in the order of the disk.
func Arrange(root string) (string, error) {
	labels, err := ownPartitions(root)
	if err != nil {
		return "", err
	}
	for _, d := range []definitions{everyBoot, encrypted} {
		found, _ := filepath.Glob(filepath.Join(root, d.sources[len(d.sources)-1], dataLast+"*.conf")) // the pattern is valid
		for _, path := range found {
			name := strings.TrimPrefix(filepath.Base(path), dataLast)
			if _, err := os.Stat(filepath.Join(filepath.Dir(path), dataFirst+name)); err == nil { // not a partition that the site has added
				return d.arrange(root, path, name, labels)
			}
		}
	}
	return "", nil
}

// arrange is Arrange for the directories with the definition of the data partition, which is at path. name is "SERVER.conf".
func (d definitions) arrange(root, path, name string, labels []string) (string, error) {
	data, audit := slices.Index(labels, prefix+strings.TrimSuffix(name, ".conf")), slices.Index(labels, prefix+"audit")
	isFirst := data >= 0 && (audit < 0 || data < audit)
	isEncrypted := d.runtime == encrypted.runtime && audit >= 0 && data >= 0
	if !isEncrypted {
		return d.keepDataFirst(root, path, name, isFirst)
	}
	// strongroom-data.service has created both partitions and does not run again. systemd-repart.service enlarges the partition before
	// it is unlocked, so that the mapping of LUKS has the new size too.
	if isFirst {
		return comesFirst, everyBoot.write(root, noPadding)
	}
	return "the encrypted data partition gets the free space behind it", everyBoot.write(root, noPadding, file{auditDefinition, keepExisting}, file{dataLast + name, keepExisting})
}

type file struct{ name, text string }

func (d definitions) write(root string, files ...file) error {
	for _, f := range files {
		path := filepath.Join(root, d.runtime, f.name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(f.text), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// RuntimeDir is the directory of strongroom-data-disk.service. Its link "candidate" names the selected disk.
const RuntimeDir = "/run/strongroom/data-disk"

// ownPartitions returns the labels of the disk that has partitions of Strongroom, in the order of its table. If there
// are several such disks and none is selected, it returns nothing, because it cannot know which of them systemd-repart
// will use. Unlike scan it needs nothing from udev, which runs at the same time.
func ownPartitions(root string) ([]string, error) {
	disks, err := os.ReadDir(filepath.Join(root, "sys/block"))
	if err != nil {
		return nil, fmt.Errorf("cannot list the disks: %w", err)
	}
	selected, _ := os.Readlink(filepath.Join(root, RuntimeDir, "candidate")) // most nodes select no disk
	var own []string
	for _, d := range disks {
		if selected != "" && selected != "/dev/"+d.Name() {
			continue
		}
		labels, err := partitions(filepath.Join(root, "sys/block", d.Name()), d.Name())
		switch {
		case errors.Is(err, fs.ErrNotExist): // a device that is being added or removed
		case err != nil:
			return nil, fmt.Errorf("cannot list the partitions of %s: %w", d.Name(), err)
		case !slices.ContainsFunc(labels, isOurs):
		case own != nil:
			return nil, nil
		default:
			own = labels
		}
	}
	return own, nil
}

func isOurs(label string) bool { return strings.HasPrefix(label, prefix) }
