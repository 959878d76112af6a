package main

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/image/inspect"
)

func newDiffCommand() *cobra.Command {
	var format *string
	var output string
	c := &cobra.Command{
		Use:   "diff A B",
		Short: "Show the differences between two images",
		Long: `diff compares the disks of two images. A and B are disks in any format that inspect supports, or output directories of
bakes. Only the contents count, so a qcow2 file is identical to the raw disk that it was converted from. The command
needs no root privileges, and it neither mounts nor boots the images.

It reports where each part of the disk first differs, which packages were added, removed or changed, which files
differ, and which controls own those files. The JSON output has the schema ` + inspect.DiffSchema + `.

The exit status is 0 if the disks are identical, 1 if they differ, 2 if they could not be compared, and 64 for a usage
error.`,
		Example: `  imagebuild diff out/monday out/tuesday
  imagebuild diff --format json a/disk.raw b/disk.qcow2 | jq .packages`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) != 2 {
				return &usageError{c.CommandPath(), fmt.Errorf("want two images, got %d", len(args))}
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			if output != "" {
				if err := atomicfile.CheckWritable(output); err != nil {
					return err
				}
			}
			d, err := inspect.Compare(c.Context(), args[0], args[1])
			if err != nil {
				return &verdictError{exitUnknown, fmt.Errorf("compare: %w", err)}
			}
			err = writeTo(c, output, func(w io.Writer) error {
				if *format == commandline.JSON {
					return inspect.WriteJSON(w, d)
				}
				return inspect.WriteDiffText(w, d, wantsColor(w))
			})
			if err != nil {
				return err
			}
			if !d.Identical {
				return &verdictError{exitFailure, errors.New("the images differ")}
			}
			return nil
		},
	}
	format = formatFlag(c, textOrJSON)
	outputFlag(c, &output)
	return c
}
