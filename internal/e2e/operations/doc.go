// Package operations tests the operations that change a node, with the real units and servers of package world.
package operations
