// Package plugin lists the components that Packer sees; each has a package below this one. They translate between Packer (HCL configuration,
// steps, communicator, artifact) and the layers below, which do the work and do not know Packer.
//
//	builder         source         strongroom-image
//	provisioner     provisioner    strongroom-harden
//	datasource      data           strongroom-release
//	launchtemplate  post-processor strongroom-launch-template
//	metal           post-processor strongroom-metal
//
// No component imports another. What several have in common is in attributes (the attributes of a hardening) and packer (UI, errors, artifacts).
// A new attribute is a field of a component's Config, and `make generate`.
package plugin
