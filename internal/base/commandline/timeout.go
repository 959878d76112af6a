package commandline

import (
	"time"

	"github.com/spf13/cobra"
)

// Timeout adds --timeout, the only flag for a time limit.
func Timeout(c *cobra.Command, limit *time.Duration, usual time.Duration, usage string) {
	c.Flags().DurationVar(limit, "timeout", usual, usage)
}
