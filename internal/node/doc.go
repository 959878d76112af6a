// Package node is the schema of node.hcl, the operator's configuration of a node. [Parse] turns its text into a
// [Config]. The package reads no file and opens no connection, so imagebuild validates a node.hcl exactly as a node
// does.
//
// Each block is one struct in one file, and each key is one field. The field's tags state the key's name, its default
// and its format (see [hclfile] and vocabulary.go). Where a block's label selects its keys, as for a seal, they are
// rows of a table instead. A method named check relates the keys of a block to each other, and reach.go compares
// addresses with the firewall block.
//
// The packages below it:
//
//	hclfile    reads literal HCL into tagged structs, and words the errors
//	source     finds node.hcl: a credential, a cloud's user data, a URL or a file
//	reference  reads the secrets and certificates that node.hcl refers to
//	issue      gets the node's certificate from an issuer
//	configure  writes what node.hcl becomes; nothing else writes what the services read
//	firewall   fills and reads the sets of the nftables ruleset
//	datadisk   finds and prepares the data disk
//	install    writes the image to the disk of a machine that boots over the network
package node
