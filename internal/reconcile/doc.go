// Package reconcile is imagebuild up. It compares a directory with its cluster, and does what is missing.
//
// A run consists of rounds. Each round looks, makes a plan, has it confirmed and carries it out. Most runs need one plan. A
// cluster that is down needs a second, because its nodes can be compared with the directory only once they answer. The run
// succeeds when a round finds nothing to do.
package reconcile
