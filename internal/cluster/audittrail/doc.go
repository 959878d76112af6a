// Package audittrail is the format in which audit entries leave a node, and the layout of the stores that keep them.
//
// A piece contains whole lines of the audit log, compressed with zstd and encrypted with age, so that
// `age -d | zstd -d` prints them. A stream is the numbered chain of one writer's pieces. Anybody can encrypt to a public
// key, so each piece begins with a header that its stream's key has signed, in a frame that zstd skips. A piece's name
// contains all that is needed to select it, to check a copy and to find a gap, without a private key.
package audittrail
