// Package rebindtest simulates a machine with encrypted partitions behind a real operator's API.
package rebindtest
