// Package clusters tests whole clusters whose nodes run the real systemd, hostcheck, server and firewall in containers.
// The tests have the tag slow.
package clusters
