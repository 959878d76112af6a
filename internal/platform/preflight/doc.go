// Package preflight contains what the read-only checks of racks and of cloud accounts share.
//
// A check adds its findings to a [Report]. It sends its requests through a [Recording], which either keeps the answers
// without their secrets or replays them from a file. [ReadOnly] stops every request that the check has not declared.
package preflight
