// Package renewal tests nodes that get their certificates from their own cluster. It runs the commands of imagebuild
// against real servers in containers.
package renewal
