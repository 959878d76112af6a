// Package bmcscan writes the machine blocks of an inventory from what the BMCs report.
package bmcscan

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/operate/redfish"
)

// Target is a BMC to ask.
type Target struct{ Address, Fingerprint string }

// ParseTargets parses arguments of the form ADDRESS or ADDRESS=FINGERPRINT.
func ParseTargets(arguments []string) (targets []Target, _ error) {
	for i, argument := range arguments {
		address, fingerprint, pinned := strings.Cut(argument, "=")
		host, err := redfish.ParseAddress(address)
		if err == nil && pinned {
			err = redfish.CheckFingerprint(fingerprint)
		}
		if err != nil {
			return nil, fmt.Errorf("argument %d: %w", i+1, err)
		}
		if slices.ContainsFunc(targets, func(t Target) bool { return t.Address == host }) {
			return nil, fmt.Errorf("the BMC %s is named twice", host)
		}
		targets = append(targets, Target{host, fingerprint})
	}
	return targets, nil
}

// found is a system with its BMC.
type found struct {
	Target
	redfish.Hardware
}

// Blocks returns a machine block for each system that could be read. The error names the BMCs that have failed, and the
// blocks that a person has to complete.
func Blocks(ctx context.Context, login inventory.Settings, targets []Target) (string, error) {
	configs := make([]redfish.Config, len(targets))
	for i, t := range targets {
		m := inventory.Machine{BMC: &inventory.BMC{Settings: login, Address: t.Address, Fingerprint: t.Fingerprint}}
		var err error
		if configs[i], err = m.Login(); err != nil {
			return "", err
		}
	}
	systems := make([][]redfish.Hardware, len(targets))
	errs := make([]error, len(targets))
	var group sync.WaitGroup
	for i, config := range configs {
		group.Go(func() { systems[i], errs[i] = redfish.Discover(ctx, config) })
	}
	group.Wait()
	var all []found
	for i, t := range targets {
		if errors.Is(errs[i], redfish.ErrCertificate) {
			errs[i] = hints.With(errs[i], "write the argument as "+t.Address+"=FINGERPRINT, or pass --ca")
		}
		for _, hardware := range systems[i] {
			all = append(all, found{t, hardware})
		}
	}
	text, gaps := render(all, login)
	return text, errors.Join(append(errs, gaps)...)
}
