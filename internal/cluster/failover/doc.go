// Package failover predicts whether a node could take over as the active node of its cluster.
//
// A standby loads neither audit devices nor mounts, so it looks healthy until it wins an election. Only then does it
// set them up, with these results:
//
//   - It skips an audit device that it cannot open. If it can open none, it gives up leadership.
//   - OpenBao also gives up if its configuration does not fit the stored audit devices: see package auditdevice.
//   - It skips a mount whose plugin is missing or has another digest, and all requests for that mount fail.
//   - It applies its own lease times to every token, lease and certificate that is issued or renewed.
//
// [Read] asks the active node what the cluster needs, and [Needs.Obstacles] compares that with a [Node].
package failover
