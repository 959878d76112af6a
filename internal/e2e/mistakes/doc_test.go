// Package mistakes tests that an operator's mistake costs a cluster neither its data nor its unity.
//
// A seed draws a story: the state of a cluster, a command of imagebuild node, and one mistake. The same stories run on
// two kinds of site. In the model, only the servers, systemd and the network are simulated, so that a seed
// takes a fraction of a second. The containers have real servers. docs/development/testing.md describes what is checked.
package mistakes
