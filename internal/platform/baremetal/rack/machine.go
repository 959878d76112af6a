package rack

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/platform"
)

// controller is a [redfish.Machine], or a model of one.
type controller interface {
	Describe(context.Context) (redfish.Description, error)
	Power(context.Context) (redfish.Power, error)
	PowerOn(context.Context) error
	PowerOff(context.Context) error
	BootOnce(ctx context.Context, method redfish.Method, url string) error
	CancelBoot(context.Context) error
	Eject(ctx context.Context, prefix string) error
	Admits(context.Context, *x509.Certificate) (redfish.Admission, error)
	Enrol(context.Context, *x509.Certificate) (changed bool, err error)
	Close() error
}

// observedState is what [Rack.observe] has seen of the whole rack.
type observedState struct {
	all     []*machine        // of the inventory
	formers []formerRecord    // of names that the inventory no longer has
	members []operator.Member // as the nodes or the cluster list them
	// outsiders are the members that no machine block describes. They have only a name, an address and a node.
	outsiders []*machine
}

// machine is a machine of the inventory, with what [Rack.observe] has seen of it.
type machine struct {
	*inventory.Machine
	*observedState
	rack         *Rack
	recordPath   string
	configDigest string // of its node.hcl
	selected     bool

	record    record
	recordErr error
	bmc       controller // nil if the machine has none, or is not selected
	hardware  redfish.Description
	bmcErr    error
	node      *operator.NodeStatus // nil with nodeErr
	nodeErr   error

	verified bool // this run has seen it as a verified member
	trial    trial
	said     sync.Map
}

// observe looks at the named machines, or at all. It changes nothing. The caller calls done, which logs out of the
// BMCs.
func (r *Rack) observe(ctx context.Context, names []string) (selected []*machine, done func(), err error) {
	chosen, err := r.Inventory.Select(names...)
	if err != nil {
		return nil, nil, err
	}
	s, err := r.newState()
	if err != nil {
		return nil, nil, err
	}
	for _, m := range s.all {
		m.selected = slices.Contains(chosen, m.Machine)
		if m.selected {
			selected = append(selected, m)
		}
	}
	var group sync.WaitGroup
	for _, m := range selected {
		if m.BMC != nil {
			group.Go(func() { m.bmcErr = m.connect(ctx) })
		}
	}
	s.refresh(ctx)
	group.Wait()
	done = func() {
		_ = each(selected, func(m *machine) error {
			if m.bmc != nil {
				_ = m.bmc.Close() // The session expires by itself.
			}
			return nil
		})
	}
	if ctx.Err() != nil {
		done()
	}
	return selected, done, ctx.Err()
}

// newState returns the machines before anybody has been asked.
func (r *Rack) newState() (*observedState, error) {
	formers, err := readFormerRecords(r.Inventory)
	if err != nil {
		return nil, err
	}
	s := &observedState{formers: formers}
	for i := range r.Inventory.Machines {
		entry := &r.Inventory.Machines[i]
		s.all = append(s.all, &machine{Machine: entry, observedState: s, rack: r,
			recordPath: recordPath(r.Inventory.Path, entry.Name), configDigest: node.Digest(entry.NodeHCL)})
	}
	return s, nil
}

// refresh reads the records and asks the nodes of all machines, because the others are witnesses for the selected ones.
func (s *observedState) refresh(ctx context.Context) {
	_ = each(s.all, func(m *machine) error {
		m.record, m.recordErr = readRecord(m.recordPath)
		m.node, m.nodeErr = m.ask(ctx)
		return nil
	})
	var current, remembered []operator.Member
	for _, m := range s.all {
		if m.node == nil || m.node.Members == nil {
			continue
		}
		if m.node.Members.Current {
			current = append(current, m.node.Members.List...)
		} else {
			remembered = append(remembered, m.node.Members.List...)
		}
	}
	if len(current) == 0 {
		current = remembered
	}
	s.setMembers(ctx, current)
}

// setMembers takes a list of members, and asks those that the inventory lacks, whose hardware it may name by mistake.
func (s *observedState) setMembers(ctx context.Context, members []operator.Member) {
	s.members, s.outsiders = nil, nil
	for _, member := range members {
		if member.NodeID == "" || slices.Contains(s.members, member) {
			continue
		}
		s.members = append(s.members, member)
		if slices.ContainsFunc(s.all, func(m *machine) bool { return m.identity().Runs(member) }) {
			continue
		}
		block := &inventory.Machine{Name: "the member at " + member.Host, Address: member.Host, Config: &node.Config{}}
		s.outsiders = append(s.outsiders, &machine{Machine: block, observedState: s, rack: s.all[0].rack})
	}
	_ = each(s.outsiders, func(m *machine) error {
		m.node, m.nodeErr = m.ask(ctx)
		return nil
	})
}

func (m *machine) connect(ctx context.Context) error {
	connect := m.rack.connect
	if connect == nil {
		connect = connectRedfish
	}
	bmc, err := connect(ctx, m.Machine)
	if err != nil {
		return err
	}
	m.bmc = bmc
	m.hardware, err = bmc.Describe(ctx)
	return err
}

func connectRedfish(ctx context.Context, m *inventory.Machine) (controller, error) {
	login, err := m.Login()
	if err != nil {
		return nil, err
	}
	return redfish.Connect(ctx, login)
}

// others returns the other machines of the inventory.
func (m *machine) others() []*machine {
	return slices.DeleteFunc(slices.Clone(m.all), func(other *machine) bool { return other == m })
}

// siblings returns the other machines of the same cluster.
func (m *machine) siblings() []*machine {
	return slices.DeleteFunc(m.others(), func(other *machine) bool { return other.Config.ClusterName != m.Config.ClusterName })
}

// first returns m if it matches, or else the first other machine that does, or nil.
func (m *machine) first(matches func(*machine) bool) *machine {
	if matches(m) {
		return m
	}
	if i := slices.IndexFunc(m.all, matches); i >= 0 {
		return m.all[i]
	}
	return nil
}

// identity returns the id and the hosts under which a cluster may list the machine.
func (m *machine) identity() platform.Machine {
	hosts := []string{m.Address, node.Host(m.Config.ClusterAddr)}
	sharedAPI := slices.ContainsFunc(m.others(), func(other *machine) bool { return other.Config.APIAddr == m.Config.APIAddr })
	if !sharedAPI {
		hosts = append(hosts, node.Host(m.Config.APIAddr))
	}
	hosts = slices.DeleteFunc(hosts, func(host string) bool { return host == "" })
	hasNodeID := func(id string) bool { return id != "" && id == m.nodeID() }
	return platform.Machine{Name: m.Name, Address: m.Address, Hosts: hosts, HasNodeID: hasNodeID}
}

// listed reports whether a node or the cluster names the machine, or its address, as a member.
func (m *machine) listed() bool { return slices.ContainsFunc(m.members, m.identity().Runs) }

// hasHost reports whether a host is one of the machine's addresses.
func (m *machine) hasHost(host string) bool { return m.identity().Runs(operator.Member{Host: host}) }

// nodeID is the id that the node has now, or had last. It may be empty.
func (m *machine) nodeID() string {
	if m.node != nil {
		return m.node.NodeID
	}
	return m.record.NodeID
}

func (m *machine) off() bool { return m.bmcErr == nil && m.hardware.Power == redfish.Off }

// lists reports whether the BMC lists a MAC address.
func (m *machine) lists(mac string) bool {
	return slices.ContainsFunc(m.hardware.MACs, func(a net.HardwareAddr) bool { return a.String() == mac })
}

// hasUUID reports whether the BMC reports a UUID, and that UUID tells machines apart.
func (m *machine) hasUUID(uuid string) bool { return distinct(uuid) && sameUUID(uuid, m.hardware.UUID) }

// distinct reports whether a UUID is more than one of the values that vendors leave in unprogrammed firmware.
func distinct(uuid string) bool {
	const placeholder = "03000200-0400-0500-0006-000700080009"
	return strings.Trim(uuid, "0-") != "" && strings.Trim(uuid, "fF-") != "" && !sameUUID(placeholder, uuid)
}

func (m *machine) ask(ctx context.Context) (*operator.NodeStatus, error) {
	if err := m.expectTicket(); err != nil {
		return nil, err
	}
	status, err := m.rack.Ask(ctx, m.Address)
	if err != nil {
		return nil, err
	}
	return &status, nil
}

// unanswered are the system's errors for a connection that was attempted and not accepted. The numbers are the same
// four errors on Windows.
var unanswered = []syscall.Errno{syscall.ECONNREFUSED, syscall.ETIMEDOUT, syscall.EHOSTDOWN, syscall.EHOSTUNREACH,
	10061, 10060, 10064, 10065}

// silent reports whether an error of [Rack.Ask] means that the address was tried, and nothing has accepted the
// connection. A failed lookup, or a computer without a route, has tried nothing.
func silent(err error) bool {
	if !dialFailed(err) {
		return false
	}
	if _, lookup := errors.AsType[*net.DNSError](err); lookup {
		return false
	}
	if _, invalid := errors.AsType[*net.AddrError](err); invalid {
		return false
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return slices.Contains(unanswered, errno)
	}
	return true
}

// dialFailed reports whether an error of [Rack.Ask] has come before there was a connection.
func dialFailed(err error) bool {
	failed, ok := errors.AsType[*net.OpError](err)
	return ok && failed.Op == "dial"
}

// unasked is the error for a machine that is on, and whose node could not be asked.
func (m *machine) unasked() error {
	return hints.With(fmt.Errorf("it may be a running node, because %s could not be asked: %s", m.Address, hints.Line(m.nodeErr)),
		"correct the address, the name server or this computer's network, and try again")
}

// say shows a sentence unless it was shown before, because a node that tries again repeats its states.
func (m *machine) say(sentence string) {
	if _, repeated := m.said.LoadOrStore(sentence, true); !repeated {
		m.rack.Say(m.Name, page.PrintableLines(sentence))
	}
}
