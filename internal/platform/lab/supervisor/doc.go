// Package supervisor is the background process of a lab, its protocol and its client.
//
// The process owns the lab's network and machines, and the kernel kills the machines when it ends. Commands connect to a
// socket in the lab's state directory. Each connection carries one [Request], and the replies to it.
//
// The labs differ only in how they begin and end:
//
//   - The lab of a cluster's directory begins without machines, and keeps their files. Package hypervisor calls [Run] for it.
//   - The lab of an image initialises its own cluster, and removes its files when it ends. [Up] starts it, and [Serve] runs it.
package supervisor
