// Package bake writes the Packer template of a cluster's directory, and keeps the image in step with it.
//
// An image's version is a serial number and the digest of its inputs, such as 7-3fa9c2d41b06e857. Every node reports that
// version, so any copy of the directory can determine whether it describes what runs, and can fetch or bake the same image again.
package bake
