// Package supervisor keeps a lab running after the command that started it has returned.
//
// `lab up` starts its own program again as a supervisor, in a new session. The supervisor owns the network, the machines and the server of the
// transit seal; the kernel kills their processes when it ends (PR_SET_PDEATHSIG). Other commands connect to a socket in the state directory.
//
// The supervisor holds a lock on a file there, which the kernel releases when it ends: so the next command recognises the files of a crashed
// lab, and removes them.
package supervisor
