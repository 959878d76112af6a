// Package capture records what the checks read from a host, and replays it.
//
// [NewRecorder] records the calls to a host with their results, and redacts secrets as it does so. [Replay] reads such
// a recording and is itself a host. Tests use [Tapped] to change one result at a time. A new method of [host.Host]
// needs one method in recorder.go and one in replay.go.
package capture
