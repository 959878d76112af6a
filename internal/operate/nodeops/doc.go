// Package nodeops runs the operations that change nodes, from the client's side. It determines which node is asked
// for what, and in which order. Package messages defines their parameters and results, and package change executes
// them on a node.
//
// No operation keeps a state of its own. Each begins with a survey of the nodes, so it can be interrupted and run again.
package nodeops
