package logs

import (
	"context"
	"fmt"
	"io"
	"os/exec"
)

// Rotate runs the command line of logrotate that the unit gives, if any. The caller holds [Retention.Lock].
func Rotate(ctx context.Context, words []string, stdout, stderr io.Writer) error {
	if len(words) == 0 {
		return nil
	}
	logrotate := exec.CommandContext(ctx, words[0], words[1:]...)
	logrotate.Stdout = stdout
	logrotate.Stderr = stderr
	if err := logrotate.Run(); err != nil {
		return fmt.Errorf("cannot rotate the audit log: %s: %w", words[0], err)
	}
	return nil
}
