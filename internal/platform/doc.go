// Package platform is the layer of the places in which machines run. A [Provider] lists them, and its [Driver] creates,
// switches on and destroys them. Package reconcile decides which of these is due, and whether the cluster allows it.
//
//	baremetal        physical machines, through their BMCs
//	vm               virtual machines, by scripts for a hypervisor
//	lab              containers or virtual machines on this workstation
//	scalinggroup     a group of machines in a cloud, by Terraform
//	aws, gcp, azure  what differs between the clouds
//	preflight        read-only checks of an account or a rack
//	publish          uploading an image to a cloud
package platform
