// Package slot decides which of a node's two roots starts.
//
// The EFI system partition contains systemd-boot, and one unified kernel image for each root that may start. The
// loader starts the entry with the highest number, unless that entry has no tries left. An upgrade takes these steps:
//
//	Clear          only the running image has an entry, so the idle slot may be written
//	MarkStaged     the idle slot and StagedPath are complete; the loader ignores that file
//	Arm            the file becomes the entry with the highest number, with one try
//	(boot)         the loader uses up the try, and starts the entry
//	AwaitOperator  the gate has passed, and the node waits for a request of an operator
//	Accept         the entry loses its counter, and the old entry is removed
//
// Any further boot before Accept starts the old entry, where Start records the failure. Every step may be
// interrupted and repeated.
package slot

import (
	"fmt"
	"regexp"
	"strconv"
)

// Paths on a node.
const (
	ESP        = "/efi"
	EntriesDir = ESP + "/" + Entries
	// StagedPath is the unified kernel image of the idle slot until it is armed.
	StagedPath = EntriesDir + "/staged"
)

// Paths in the EFI system partition.
const (
	Entries    = "EFI/Linux"
	LoaderConf = "loader/loader.conf"
)

// entry is a unified kernel image that the loader sees. Its name is short, so that a rename usually changes a single
// block of the directory.
type entry struct {
	number  int    // one more with each upgrade
	hash    string // the beginning of the root hash
	counter string // of the loader; empty for a permanent entry
}

// The loader's counters are the tries left and the tries done.
const (
	oneTry = "+1"
	noTry  = "+0-1"
)

const hashLength = 12

var entryPattern = regexp.MustCompile(`^([1-9]\d{0,8})-([0-9a-f]{12})(\+\d{1,4}(?:-\d{1,4})?)?\.efi$`)

func parseEntry(name string) (entry, bool) {
	m := entryPattern.FindStringSubmatch(name)
	if m == nil {
		return entry{}, false
	}
	number, _ := strconv.Atoi(m[1]) // The pattern allows only numbers that fit.
	return entry{number, m[2], m[3]}, true
}

func (e entry) name() string {
	return fmt.Sprintf("%d-%.*s%s.efi", e.number, hashLength, e.hash, e.counter)
}

func (e entry) with(counter string) entry { return entry{e.number, e.hash, counter} }

func (e entry) of(rootHash string) bool {
	return len(rootHash) >= hashLength && e.hash == rootHash[:hashLength]
}

// FirstEntry returns the name in Entries that the bake gives to an image.
func FirstEntry(rootHash string) string { return entry{number: 1, hash: rootHash}.name() }
