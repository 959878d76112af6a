// Package road contains what the commands init, up and status share: the directory that describes one cluster, the
// interface of a platform, and the steps of a plan.
//
// The directory contains only formats that other commands read too, and up works by running those commands. Each step looks
// again before it acts, so a run can be interrupted at any point and repeated on another computer.
//
//	scaffold   writes a new directory
//	keys       makes the directory's keys, and keeps them encrypted to its people
//	admission  gives one of those people a context and logins
//	bake       writes the Packer template, and keeps the image in step with it
//	backups    takes, fetches, rehearses and restores backups
//	converge   compares the directory with the cluster, and does what is missing
//	overview   summarizes the cluster
//	machines   is the inventory that the platforms outside the clouds share
//
// Each platform is a package too: onrack, onvm, onlab and incloud.
package road
