// Package freeport starts a server that has to be told its port. Nothing can reserve a port for another program, so
// the start is repeated if another process takes the port first.
package freeport

import (
	"fmt"
	"net"
	"strings"
)

const attempts = 10

// Start calls start with an unused address on loopback. If start fails, it returns what the server has printed. If that
// contains the error of a Go program that cannot bind the address, start is called again with another address.
//
// start must not take a response from the address as proof that its own server is listening.
func Start(start func(address string) (output string, err error)) error {
	var last error
	for range attempts {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return fmt.Errorf("cannot find a free port: %w", err)
		}
		address := listener.Addr().String()
		listener.Close()
		output, err := start(address)
		taken := err != nil && strings.Contains(output, address+": bind: ")
		if !taken {
			return err
		}
		last = err
	}
	return fmt.Errorf("the server could not bind any of %d free ports: %w", attempts, last)
}
