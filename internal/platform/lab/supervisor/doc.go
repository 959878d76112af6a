// Package supervisor is the protocol of a lab's background process, and its client.
//
// The process owns the lab's network and machines, and the kernel kills the machines when it ends. Commands connect to a
// socket in the lab's state directory. Each connection carries one [Request], and its [Reply].
package supervisor
