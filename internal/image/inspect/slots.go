package inspect

import (
	"encoding/hex"
	"io"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/disk/fat"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/image/secureboot"
	"github.com/strongroom/strongroom/internal/node/slot"
)

// loaderOf returns the boot loader at the fallback path of an EFI system partition. Its name is empty if there is none.
func loaderOf(esp *fat.FS, bootPath string) (l measure.Loader) {
	if file, ok := esp.Find(bootPath); ok {
		l.Name, _ = measure.ReadLoader(file.Reader()) // Any other program is inspected as a kernel.
	}
	return l
}

// loader verifies the boot loader of a disk with two slots, its settings, and that it has something to start.
func (in *inspector) loader(esp *fat.FS, bootPath string, l measure.Loader) {
	file, _ := esp.Find(bootPath)
	program := &kernel{Kernel: Kernel{Path: "/" + file.Path}, file: file.Reader()}
	authenticode, err := secureboot.Digest(file.Reader())
	if err == nil {
		l.Authenticode = authenticode
		l.SHA256, err = sumOf(file.Reader())
	}
	in.result("loader", program.Path, err, "%s, with the Authenticode digest %s", l.Name, hex.EncodeToString(authenticode[:]))
	if err != nil {
		return
	}
	in.signature(program)
	measured := func(k measure.Kernel) bool { return k.Loader != nil && *k.Loader == l }
	switch m := in.options.Measurements; {
	case m != nil && slices.ContainsFunc(m.Kernels, measured):
		in.add("loader-measurements", Pass, program.Path, "matches the loader of the measurements")
	case m != nil:
		in.add("loader-measurements", Fail, program.Path,
			"SHA-256 %s is not in the measurements: the loader is from another image, or was changed", l.SHA256)
	case len(program.Signers) == 0:
		in.add("loader-measurements", Unknown, program.Path, "not signed, and there are no measurements of its bake to compare with").
			Hint = "pass measurements.json with --measurements, or inspect the whole output directory"
	}
	if !in.ours {
		return
	}
	var settings []byte
	if conf, ok := esp.Find(slot.LoaderConf); ok {
		settings, _ = io.ReadAll(io.LimitReader(conf.Reader(), maxText)) // The check esp reports an unreadable file.
	}
	switch where := "/" + slot.LoaderConf; {
	case string(settings) != slot.LoaderSettings(l.Version()):
		in.add("loader-settings", Fail, where, "missing, or not what a bake writes: %.200q", settings)
	case !slices.ContainsFunc(esp.Files, func(f *fat.File) bool { return isEntry(f.Path) }):
		in.add("loader-settings", Fail, where, "/%s has no kernel, so the loader has nothing to start", slot.Entries)
	default:
		in.add("loader-settings", Pass, where, "no editor, and no entries other than the kernels in /%s", slot.Entries)
	}
}

func isEntry(path string) bool {
	return strings.HasPrefix(strings.ToUpper(path), strings.ToUpper(slot.Entries)+"/")
}

// idleSlot verifies that a further partition for a root or a hash tree is as empty as a bake leaves it.
func (in *inspector) idleSlot(dev *device) {
	if !in.ours {
		return
	}
	switch at, found, err := dev.nonZero(0, dev.Size()); {
	case err != nil:
		in.add("idle-slot", Fail, dev.name, "%w", err)
	case found:
		in.add("idle-slot", Fail, dev.place(at), "data in the second slot, which a bake leaves empty")
	default:
		in.add("idle-slot", Pass, dev.name, "empty")
	}
}
