// Package layouts proves `hostcheck verify` and its fixes on hosts that are set up as people set them up.
//
// It has only tests. Each host is a set of namespaces with a root file system of its own, a real systemd and a real
// server. A layout is a script in testdata that installs the server in a sound and in an unsound variant.
package layouts
