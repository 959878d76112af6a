// Package vaultclient reaches the API of a cluster's servers from a workstation.
//
// [ReadEnvironment] turns Vault's environment variables into a [Connection], whose address may be a load balancer or
// any member. A [Client] sends the requests that a standby forwards. A [Finder] connects to the active node itself, for
// an upload. Both check certificates as [EitherName] does, and neither follows a server from HTTPS to HTTP.
// [Connection.Login] logs in with a certificate.
package vaultclient
