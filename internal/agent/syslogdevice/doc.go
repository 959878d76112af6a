// Package syslogdevice receives the entries of the server's second audit device, in place of journald.
//
// The server sends each entry to both devices, and answers a request if either accepts it. This package drops an entry
// once it has seen the same one in the audit file, and keeps the others. While it cannot keep them, it refuses entries.
package syslogdevice
