// Package platform is the layer that brings an image or a hardening onto machines. It runs on a workstation.
//
//	launch       publishes an image in a cloud, with one package for each provider
//	rack         installs, replaces and erases physical machines
//	redfish      controls a machine through its BMC
//	pxe          answers machines that boot over the network
//	installer    writes the files for a distribution's own installer, such as a kickstart
//	harden       applies the hardening to a machine that somebody else has installed
//	overlayfile  writes the hardening as a signed archive, for other installers to apply
package platform
