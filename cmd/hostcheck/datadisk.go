package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node/datadisk"
)

const dataDiskDir = datadisk.RuntimeDir

// signaturesFile is the output of wipefs, which the unit runs.
const signaturesFile = "/run/strongroom-data-disk.signatures"

// dataDiskCommand has two halves, between which the unit runs wipefs: nothing here forks. Neither half writes to a disk:
// systemd-repart does, and it runs only if the second half has left its arguments.
func dataDiskCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:    "data-disk find|judge",
		Short:  "Find the disk for the data of a netbooted node (strongroom-data-disk.service)",
		Long:   "data-disk finds the disk that the kernel argument " + datadisk.Argument + " selects, and checks whether systemd-repart may partition it.",
		Args:   cobra.ExactArgs(1),
		Hidden: true,
		RunE: func(c *cobra.Command, args []string) error {
			line, err := text.ReadFile("/proc/cmdline")
			if err != nil {
				return &exit{exitFail, fmt.Errorf("cannot read the kernel's command line: %w", err)}
			}
			selector, err := selectorIn(string(line))
			if err != nil {
				return &exit{exitUsage, err}
			}
			switch args[0] {
			case "find":
				err = findDisk(c.Context(), selector, dataDiskDir)
			case "judge":
				err = checkDataDisk(selector)
			default:
				return &exit{exitUsage, fmt.Errorf("unknown argument %q: must be find or judge", args[0])}
			}
			if err != nil {
				return &exit{exitFail, fmt.Errorf("data disk: %w", err)}
			}
			return nil
		},
	}
	cmd.AddCommand(arrangeCommand())
	return cmd
}

func arrangeCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "arrange",
		Short:  "Match the partition definitions to the disk (strongroom-partitions.service)",
		Long:   "arrange writes the definitions below /run that systemd-repart needs for the partitions that exist. It does not open a disk.",
		Args:   cobra.NoArgs,
		Hidden: true,
		RunE: func(c *cobra.Command, _ []string) error {
			decided, err := datadisk.Arrange("/")
			if err != nil {
				return &exit{exitFail, fmt.Errorf("cannot match the partition definitions to the disk: %w", err)}
			}
			if decided != "" {
				fmt.Fprintf(c.ErrOrStderr(), "hostcheck: %s\n", decided)
			}
			return nil
		},
	}
}

// selectorIn finds the selector in the kernel's command line. It must be there once: of two, one may have been added to a signed command line.
func selectorIn(line string) (datadisk.Selector, error) {
	var given []string
	for word := range strings.FieldsSeq(line) {
		if name, value, _ := strings.Cut(word, "="); name == datadisk.Argument {
			given = append(given, value)
		}
	}
	if len(given) != 1 {
		return datadisk.Selector{}, fmt.Errorf("the kernel argument %s is given %d times, want once", datadisk.Argument, len(given))
	}
	s, err := datadisk.ParseSelector(given[0])
	if err != nil {
		return datadisk.Selector{}, fmt.Errorf("kernel argument %s: %w", datadisk.Argument, err)
	}
	return s, nil
}

// findTimeout is shorter than systemd's timeout for the mounts that wait for the partitions.
const findTimeout = time.Minute

// findDisk waits for the selected disk, and leaves a symbolic link to it in dir, for the unit to run wipefs on.
func findDisk(ctx context.Context, s datadisk.Selector, dir string) error {
	ctx, cancel := context.WithTimeout(ctx, findTimeout)
	defer cancel()
	device, err := datadisk.Find(ctx, "/", s)
	if err != nil {
		return err
	}
	return os.Symlink(device, filepath.Join(dir, "candidate"))
}

// foundDisk returns the disk that findDisk has found, and what wipefs has written about it.
func foundDisk(dir, signaturesFile string) (candidate string, signatures []byte, err error) {
	if candidate, err = os.Readlink(filepath.Join(dir, "candidate")); err != nil {
		return "", nil, err
	}
	signatures, err = text.ReadFile(signaturesFile)
	return candidate, signatures, err
}

var errRenamed = errors.New("the disks were renamed during the check")

func checkDataDisk(s datadisk.Selector) error {
	candidate, signatures, err := foundDisk(dataDiskDir, signaturesFile)
	if err != nil {
		return err
	}
	state, device, err := datadisk.Check("/", s, signatures)
	if err != nil {
		return err
	}
	if device != candidate {
		return errRenamed
	}
	arguments := datadisk.RepartArguments(state, device)
	fmt.Fprintf(os.Stderr, "hostcheck: data disk %s (%s): systemd-repart %s\n", device, s, arguments)
	// STRONGROOM_DATA_DISK is for units that add partitions once systemd-repart has written the partition table.
	text := fmt.Sprintf("STRONGROOM_REPART=\"%s\"\nSTRONGROOM_DATA_DISK=%s\n", arguments, device)
	return os.WriteFile(filepath.Join(dataDiskDir, "repart"), []byte(text), 0o600)
}
