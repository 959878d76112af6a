package qemu

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

// Ports is the result of a TCP port scan.
type Ports struct {
	Open     []int // connection accepted
	Closed   []int // connection refused: nothing listens, and no firewall drops the packets
	Filtered []int // no response
}

const (
	scanParallel = 200
	// A guest responds within a millisecond; an emulated and busy one, within this time.
	scanTimeout = 3 * time.Second
)

// Scan connects to each TCP port of the guest.
func (m *Machine) Scan(ctx context.Context, ports []int) (Ports, error) {
	return scan(ctx, m.Dial, ports)
}

func scan(ctx context.Context, dial func(context.Context, int) (net.Conn, error), ports []int) (Ports, error) {
	var mu sync.Mutex
	var found Ports
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(scanParallel)
	for _, port := range ports {
		group.Go(func() error {
			dialCtx, cancel := context.WithTimeout(ctx, scanTimeout)
			defer cancel()
			conn, err := dial(dialCtx, port)
			mu.Lock()
			defer mu.Unlock()
			switch {
			case err == nil:
				conn.Close()
				found.Open = append(found.Open, port)
			case ctx.Err() != nil:
				return context.Cause(ctx)
			case errors.Is(err, context.DeadlineExceeded):
				found.Filtered = append(found.Filtered, port)
			case strings.Contains(err.Error(), "refused"): // gVisor's TCP exports no error value for it
				found.Closed = append(found.Closed, port)
			default:
				return fmt.Errorf("scan port %d: %w", port, err)
			}
			return nil
		})
	}
	err := group.Wait()
	for _, list := range [][]int{found.Open, found.Closed, found.Filtered} {
		slices.Sort(list)
	}
	return found, err
}
