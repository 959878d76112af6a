// Package reconcile is imagebuild up. It compares a directory with its cluster, and does what is missing.
//
// A run consists of rounds. Each round looks, makes a plan, has it confirmed and carries it out. Most runs need one plan. A
// cluster that is down needs a second, because its nodes can be compared with the directory only once they answer. The run
// succeeds when a round finds nothing to do.
//
// Three types share the work. The [observer] looks, and package comparison says what differs, as it does for status. The
// [planner] makes a plan of both. Only [up], which carries plans out, writes anything and remembers what it has done.
package reconcile
