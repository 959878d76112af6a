//go:build !linux

package host

import (
	"context"
	"errors"
	"net"
)

// dialInNetworkOf fails, because only Linux has network namespaces.
func dialInNetworkOf(context.Context, int, string) (net.Conn, error) {
	return nil, errors.ErrUnsupported
}
