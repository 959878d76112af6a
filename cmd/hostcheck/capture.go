package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host/capture"
)

func captureCommand() *cobra.Command {
	var stageName, root, path, output string
	cmd := &cobra.Command{
		Use:   "capture",
		Short: "Record the state of this host, to verify it on another machine",
		Long: `capture runs a verification and records everything that the verification reads. Attach the recording to a bug
report, or examine it on another machine with "hostcheck verify --capture FILE".

Private keys, tokens and password hashes are redacted before the recording is written. Review the file before you
share it.`,
		Example: "  hostcheck capture --stage boot --output node-1.json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			stage, err := control.ParseStage(stageName)
			if err != nil {
				return &exit{exitUsage, err}
			}
			return record(cmd.Context(), stage, root, path, output)
		},
	}
	cmd.Flags().StringVar(&stageName, "stage", "run", "record the controls up to `STAGE`: image, boot, run or member")
	cmd.Flags().StringVar(&root, "root", "/", "treat `DIR` as the root directory of the host")
	cmd.Flags().StringVar(&path, "baseline", "", "read the baseline from `FILE` instead of the host's "+baseline.Path)
	cmd.Flags().StringVarP(&output, "output", "o", "-", "write to `FILE`; - is standard output")
	return cmd
}

// recordHost verifies the host, and returns what the verification has read.
func recordHost(ctx context.Context, stage control.Stage, root, path string) (*capture.Recorder, error) {
	h, closeHost, err := openHost(ctx, verifyFlags{root: root}, stage)
	if err != nil {
		return nil, &exit{exitUnknown, err}
	}
	defer closeHost()
	recorder := capture.NewRecorder(h)
	b, digest, err := loadBaseline(recorder, path)
	if errors.Is(err, errNoBaseline) && root == "/" {
		b, digest, err = existingBaseline("")
	}
	if err != nil {
		return nil, &exit{exitOf(err), err}
	}
	check.Run(ctx, b, digest, recorder, stage, patiently())
	return recorder, nil
}

func record(ctx context.Context, stage control.Stage, root, path, output string) error {
	recorder, err := recordHost(ctx, stage, root, path)
	if err != nil {
		return err
	}
	if output == "-" {
		if _, err := recorder.WriteTo(os.Stdout); err != nil {
			return &exit{exitUnknown, fmt.Errorf("cannot write capture: %w", err)}
		}
		return nil
	}
	// Readable by the owner only: redaction cannot know every secret.
	err = atomicfile.Write(output, 0o600, func(w io.Writer) error {
		_, err := recorder.WriteTo(w)
		return err
	})
	if err != nil {
		return &exit{exitUnknown, fmt.Errorf("cannot write capture: %w", err)}
	}
	return nil
}
