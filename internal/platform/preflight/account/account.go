// Package account checks, without changing anything, whether a cloud account can take an image and a cluster.
//
// Each cloud implements [Checker] in a package of its own, and the package clouds lists them. The checkers take their
// credentials from the SDKs but send plain requests, because a client for each service would add megabytes to imagebuild.
package account

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/strongroom/strongroom/internal/platform/preflight"
)

// Checker checks one account. It is a struct whose JSON fields are the variables that it reads, named as in the module.
type Checker interface {
	// Validate checks the variables.
	Validate(Scope) error
	// Check adds its findings to the session.
	Check(context.Context, *Session)
}

// Cloud describes the check of one cloud.
type Cloud struct {
	// Name is the directory of the cloud's Terraform module.
	Name    string
	Aliases []string
	Title   string
	// Example contains flags that set the required variables.
	Example string
	// New returns a checker with the module's defaults.
	New func() Checker
	// Harmless reports whether a request changes nothing. No other request is sent.
	Harmless func(r *http.Request, body []byte) bool
	// Module contains the permissions for the first apply of the module.
	Module Permissions
}

// Scope selects what an account is checked for.
type Scope struct {
	Publish bool `json:"publish"`
	Cluster bool `json:"cluster"`
}

// Options are the input of a check. A replay takes the scope and the variables from its recording.
type Options struct {
	Scope     Scope
	Variables Variables
	// Further are permissions that the caller needs besides those of the module. They are not recorded.
	Further []string
	// Store is the name of the store for Terraform's state, or "". CreatesStore means that the caller has yet to create it.
	// Neither is recorded.
	Store        string
	CreatesStore bool
	// Recording may be nil.
	Recording *preflight.Recording
}

// Check checks an account. It returns an error only for invalid options, and everything else as a finding.
func (c Cloud) Check(ctx context.Context, o Options) (*preflight.Report, error) {
	scope, err := preflight.Observe(o.Recording, "scope", func() (Scope, error) { return o.Scope, nil })
	if err != nil {
		return nil, err
	}
	if scope == (Scope{}) {
		return nil, errors.New("the scope of the check is empty")
	}
	checker := c.New()
	// Only the variables that the checker reads are recorded. Others, such as extra_config, may contain secrets.
	values, err := preflight.Observe(o.Recording, "variables", func() (map[string]any, error) { return o.Variables.readBy(checker) })
	if err != nil {
		return nil, err
	}
	if err := decode(values, checker); err != nil {
		return nil, err
	}
	if err := checker.Validate(scope); err != nil {
		return nil, err
	}
	s := newSession(c, scope, o.Recording)
	s.Further = o.Further
	s.Store = o.Store
	s.CreatesStore = o.CreatesStore
	s.nodesUseProxy, err = preflight.Observe(o.Recording, "proxy", func() (bool, error) { return o.Variables.hasProxy(), nil })
	if err != nil {
		return nil, err
	}
	checker.Check(ctx, s)
	s.sender.CloseIdleConnections()
	return &s.Report, nil
}

// Cluster contains the variables that all modules share.
type Cluster struct {
	Name         string `json:"name"`
	Hostname     string `json:"hostname"`
	NodeCount    int    `json:"node_count"`
	DiskSize     int    `json:"disk_size"`
	DataDiskSize int    `json:"data_disk_size"`
}

// DefaultCluster returns the modules' defaults.
func DefaultCluster() Cluster { return Cluster{NodeCount: 3} }

// Validate checks the variables.
func (c Cluster) Validate(scope Scope) error {
	if !scope.Cluster {
		return nil
	}
	if !slices.Contains([]int{3, 5, 7, 9}, c.NodeCount) {
		return fmt.Errorf("the variable node_count is %d, and must be 3, 5, 7 or 9", c.NodeCount)
	}
	if c.DiskSize < 0 || c.DataDiskSize < 0 {
		return errors.New("the variables disk_size and data_disk_size must not be negative")
	}
	return Required("name", c.Name, `[\w-]+`, "vault-prod")
}

// MoreMachines returns how many machines must fit beside the running nodes. A rollout starts one spare machine.
func (c Cluster) MoreMachines(running int) int { return max(c.NodeCount-running, 0) + 1 }

// BootGiB returns the size of a node's boot disk.
func (c Cluster) BootGiB() int {
	switch {
	case c.DiskSize > 0:
		return c.DiskSize
	case c.DataDiskSize > 0:
		return 16
	}
	return 50
}

// NodeGiB returns the size of all disks of a node.
func (c Cluster) NodeGiB() int { return c.BootGiB() + c.DataDiskSize }
