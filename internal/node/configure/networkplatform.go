package configure

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/netconf"
	"github.com/strongroom/strongroom/internal/cloud"
)

// usePlatform puts the usable part of a platform's network data into the state, and the reasons for the rest. data may
// be nil. unconverted is why they are incomplete, or nil.
func (nw network) usePlatform(ctx context.Context, state *netconf.State, source string, data *cloud.Network, unconverted error) {
	var lost []string
	if unconverted != nil {
		lost = []string{hints.Line(unconverted)}
	}
	if data != nil {
		adapted := nw.adapt(ctx, data, unconverted == nil)
		state.Platform = &adapted.Network
		portNotes := state.Platform.FindPorts(nw.linksWithDrivers())
		state.Notes = abridge(slices.Concat(portNotes, adapted.Notes, data.Notices))
		lost = append(lost, adapted.Lost...)
	}
	for _, note := range state.Notes {
		nw.log.WarnContext(ctx, "network data: "+note, "source", source)
	}
	if len(lost) == 0 {
		return
	}
	state.Refused = strings.Join(abridge(lost), "; ")
	message := "the platform's network data are not used"
	if state.Platform != nil && state.Platform.Addressed() {
		message = "a part of the platform's network data is left out"
	}
	nw.log.ErrorContext(ctx, message, "source", source, "error", state.Refused,
		"hint", "correct the platform's network data, or add a network block to node.hcl")
}

// abridge limits messages that quote outside data, so that they fit on the console and into the state.
func abridge(messages []string) (short []string) {
	const most = 50
	for _, message := range messages[:min(len(messages), most)] {
		short = append(short, fmt.Sprintf("%.400s", message))
	}
	if len(messages) > most {
		short = append(short, fmt.Sprintf("%d further messages are not shown", len(messages)-most))
	}
	return short
}

// linksWithDrivers returns nil if the links cannot be read, because most networks can be set up without them.
func (nw network) linksWithDrivers() []netconf.Link {
	if nw.interfaces == nil {
		return nil
	}
	links, err := nw.interfaces.Links()
	if err != nil {
		nw.log.Warn("cannot list the network ports", "error", err)
		return nil
	}
	for i, l := range links {
		if driver, err := os.Readlink(filepath.Join(nw.root, "/sys/class/net/"+l.Name+"/device/driver")); err == nil {
			links[i].Driver = filepath.Base(driver)
		}
	}
	return links
}
