// Package certificates tests nodes that get their certificates from their own cluster. It runs the commands of imagebuild
// against real servers in containers.
package certificates
