package watch

import (
	"context"
	"errors"
	"fmt"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// routes reports changes of links, addresses and routes.
func routes(ctx context.Context, ready, changed func()) error {
	return messages(ctx, unix.NETLINK_ROUTE, []uint32{
		unix.RTNLGRP_LINK,
		unix.RTNLGRP_IPV4_IFADDR, unix.RTNLGRP_IPV4_ROUTE,
		unix.RTNLGRP_IPV6_IFADDR, unix.RTNLGRP_IPV6_ROUTE,
	}, ready, func([]netlink.Message) { changed() })
}

// messages passes on the messages of some netlink groups, and nil if some were lost.
func messages(ctx context.Context, family int, groups []uint32, ready func(), received func([]netlink.Message)) error {
	conn, err := netlink.Dial(family, nil)
	if err != nil {
		return fmt.Errorf("cannot open netlink: %w", err)
	}
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	defer conn.Close()
	for _, group := range groups {
		if err := conn.JoinGroup(group); err != nil {
			return fmt.Errorf("cannot join netlink group %d: %w", group, err)
		}
	}
	ready()
	for {
		batch, err := conn.Receive()
		if err != nil && !errors.Is(err, unix.ENOBUFS) {
			return fmt.Errorf("cannot read from netlink: %w", err)
		}
		received(batch)
	}
}
