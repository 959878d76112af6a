// Package validate contains the rules by which a node refuses a node.hcl that is valid by itself. The node's programs
// call [Node.Refuses], each for its own [Phase]. A workstation calls [Check], which applies the rules of all phases,
// so a rule in the table applies on both sides.
//
// The package compiles for every system, and uses neither a disk nor the network.
package validate
