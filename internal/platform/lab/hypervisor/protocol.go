package hypervisor

import (
	"net/netip"

	"github.com/strongroom/strongroom/internal/platform/lab/drill"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
)

// Verb is the action of a request.
type Verb string

// The verbs.
const (
	Status    Verb = "status"
	Down      Verb = "down"
	Kill      Verb = "kill"
	Start     Verb = "start"
	Reserve   Verb = "reserve" // the machine gets another address at its next boot
	Cut       Verb = "cut"
	Heal      Verb = "heal" // without a node: all nodes
	PowerOff  Verb = "poweroff"
	LoadDrill Verb = "drill-load"
	SaveDrill Verb = "drill-save"
)

// maxRequest leaves room for the record of a long drill.
const maxRequest = 4 << 20

// Request is one line of JSON from a client.
type Request struct {
	Verb    Verb         `json:"verb"`
	Node    string       `json:"node,omitempty"`
	Machine Machine      `json:"SwitchOn,omitzero"` // for Start and Reserve
	Drill   drill.Record `json:"drill,omitzero"`    // for SaveDrill
	Routes  Routes       `json:"routes,omitzero"`   // for Status
}

// Routes say which ports of the machines need entrances on this computer's loopback.
type Routes struct {
	Machines    []netip.Addr
	Names       map[netip.Addr]string // of the machines
	AgentPort   uint16
	ServerPorts []uint16 // Each also gets an entrance that leads to the active node.
}

// Machine says how a machine is connected.
type Machine struct {
	Name        string
	Address     netip.Addr
	MAC         network.MAC
	Alone       bool // It is the only machine of its lab, so it may use all processors.
	WithoutSeed bool // Its seed is detached until it is switched off.
}

// Power describes the machines.
type Power struct {
	Proxy string   // the URL of the HTTP proxy that reaches the machines
	On    []string // the names of the machines that have power
	Cut   []string // those of them that are disconnected
	// Entrances are addresses on the loopback, by the ADDRESS:PORT to which they lead. That of the active node is :PORT.
	Entrances map[string]string
	// Restarts counts, by name, how often each of them has restarted by itself since it was switched on.
	Restarts map[string]int
}

// Reply is one line of JSON from the supervisor.
type Reply struct {
	Error  string       `json:"error,omitempty"`
	Status *Power       `json:"status,omitempty"`
	Drill  drill.Record `json:"drill,omitzero"`
}
