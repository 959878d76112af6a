// Command newestserver downloads and verifies the newest release of a server as up does, and prints the path of its program.
//
//	go run ./tools/newestserver vault /tmp/releases
package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/strongroom/strongroom/internal/image/download"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "newestserver:", err)
		os.Exit(1)
	}
}

func run(arguments []string) error {
	if len(arguments) != 2 {
		return errors.New("name a product and a directory for the download")
	}
	request := download.Request{Product: arguments[0], Version: ">= 2.0", Cache: arguments[1]}
	found, err := download.Resolve(context.Background(), request)
	if err != nil {
		return err
	}
	fmt.Fprintln(os.Stderr, "The newest release is", found.Product, found.Version)
	_, err = fmt.Println(found.Path)
	return err
}
