// Package awspublish publishes a disk as an AMI with a launch template. It uploads the disk to a snapshot with the EBS direct APIs and calls RegisterImage, because an import
// from S3 does not support a TPM or UEFI variables.
package awspublish
