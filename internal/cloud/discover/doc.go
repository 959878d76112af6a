// Package discover finds the members of a cluster in a cloud: it lists the running instances with a tag, and
// authenticates only as the instance that it runs on. It accepts the configuration strings of hashicorp/go-discover.
//
// go-discover itself has no context, reads one page on AWS, and sends requests to metadata services from any machine.
//
// The addresses are candidates only: the cluster's joiner authenticates a member by its certificate.
package discover
