//go:build slow

package faults

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
	"github.com/strongroom/strongroom/internal/testkit/world"
	"github.com/strongroom/strongroom/internal/vault"
)

// machine is a network namespace with a server and an agent. The lock of its group guards all fields, and its methods expect that lock.
type machine struct {
	w                   *group
	id, address         string
	root                string // of its image
	api                 *vault.Client
	serverLog, agentLog []string
	server              *os.Process
	processes           []*os.Process // that are running

	fault     string    // that it suffers from; empty: none
	down      time.Time // since when it has been unable to vote; zero: it can
	stopped   bool      // by Strongroom, for drift
	destroyed bool
	asked     time.Time // when its departure was last requested
	leaving   int       // requests for its departure that have not ended yet
}

func (m *machine) directory() string { return filepath.Join(world.Directory, m.id) }

func addressOf(machine int) string { return fmt.Sprint(world.Subnet, 10+machine) }

// create makes a machine with an empty disk, whose node.hcl names all machines of the group.
func (w *group) create(root string) *machine {
	n := len(w.machines) + 1
	m := &machine{w: w, id: fmt.Sprint("m", n), address: addressOf(n), root: root}
	m.api = vault.New(vault.Options{Address: m.url(8200), CAs: certificates.Pool(w.ca.PEM), ServerName: clusterHost, Timeout: time.Minute, Connections: 8})
	w.Plug(m.id, m.address)
	id := node.Identity{
		NodeID: m.id, ClusterName: "prod", APIAddr: m.url(8200), ClusterAddr: m.url(8201), Seal: "transit", CA: string(w.ca.PEM),
		Auth: &node.Auth{Method: "cert", Mount: "cert", Role: "strongroom-agent"}, Join: node.Join{ServerName: clusterHost},
		Snapshot: &node.Snapshot{Recipients: []string{w.key.Recipient().String()}, Role: "strongroom-snapshot"}, Retire: []node.Retire{{Type: "aws"}},
	}
	for i := range max(n, w.size) {
		if i >= n-1 || !w.machines[i].destroyed {
			id.Join.Leaders = append(id.Join.Leaders, node.Leader{Address: "https://" + addressOf(i+1) + ":8200", ServerName: clusterHost})
		}
	}
	identity, err := json.Marshal(id)
	must.Do(err)
	// All nodes share one certificate, which does not contain their addresses.
	certificate, key := w.ca.Issue(certtest.Today(), clusterHost)
	for name, content := range map[string][]byte{
		"node.json": identity, "tls/tls.crt": certificate, "tls/tls.key": key, "tls/ca.crt": w.ca.PEM, "data/empty": nil,
		"server.hcl": fmt.Appendf(nil, serverConfig, m.address, m.directory(), m.id),
	} {
		name = filepath.Join(m.directory(), name)
		must.Do(os.MkdirAll(filepath.Dir(name), 0o700))
		must.Do(os.WriteFile(name, content, 0o600))
	}
	w.machines = append(w.machines, m)
	return m
}

const serverConfig = `cluster_name  = "prod"
api_addr      = "https://%[1]s:8200"
cluster_addr  = "https://%[1]s:8201"
disable_mlock = true
storage "raft" {
  path                   = "%[2]s/data"
  node_id                = "%[3]s"
  performance_multiplier = 2
}
listener "tcp" {
  address       = "0.0.0.0:8200"
  tls_cert_file = "%[2]s/tls/tls.crt"
  tls_key_file  = "%[2]s/tls/tls.key"
}
` + world.SealStanza

func (m *machine) url(port int) string { return fmt.Sprintf("https://%s:%d", m.address, port) }

// boot starts the server and the agent.
func (m *machine) boot() {
	m.startServer()
	m.play("agent", m.root, nil)
	m.stopped, m.down = false, time.Time{}
}

func (m *machine) startServer() {
	command := m.w.Command(m.id, servertest.CommandLine(os.Getenv(servertest.Variable()), m.directory()+"/server.hcl")...)
	m.server = m.start(command, func(line string) {
		// Some messages are repeated every second.
		if _, message, _ := strings.Cut(line, " "); len(m.serverLog) == 0 || !strings.HasSuffix(m.serverLog[len(m.serverLog)-1], message) {
			m.serverLog = append(m.serverLog, line)
		}
		m.w.noteConfiguration(line)
	}, nil)
}

// play starts the test program in a role, and calls ended, which may be nil, when it has exited.
func (m *machine) play(role, argument string, ended func(output string)) {
	self, err := os.Executable()
	must.Do(err)
	command := m.w.Command(m.id, nstest.CommandLine(nstest.Mount, self)...)
	command.Env = []string{roleVariable + "=" + role, machineVariable + "=" + m.directory(), argumentVariable + "=" + argument,
		servertest.Choice + "=" + servertest.Product().ID}
	var output []string
	m.start(command, func(line string) {
		if role == "agent" {
			m.agentLog = append(m.agentLog, line)
		} else {
			output = append(output, line)
		}
		switch {
		case strings.Contains(line, restartLine) && !m.stopped && m.runs():
			m.w.note("%s: the agent restarts the server", m.id)
			_ = m.server.Kill() // it may have exited
			m.startServer()
		case line == releasedLine:
			m.w.count("retirements")
			m.destroy()
		case line == stoppedLine:
			m.w.noteStop(m)
		}
	}, func() {
		if ended != nil {
			ended(strings.Join(output, "\n"))
		}
	})
}

// start starts a process. It calls each for every line of its output, and then ended, both with the group's lock.
func (m *machine) start(command *exec.Cmd, each func(string), ended func()) *os.Process {
	command.Env = append(command.Env, "HOME="+m.directory(), "TMPDIR="+m.directory(), "GOMAXPROCS=2")
	output, err := command.StdoutPipe()
	must.Do(err)
	command.Stderr = command.Stdout
	must.Do(command.Start())
	m.processes = append(m.processes, command.Process)
	go func() {
		for lines := bufio.NewScanner(output); lines.Scan(); {
			m.w.locked(func() { each(lines.Text()) })
		}
		_ = command.Wait() // most are killed
		m.w.locked(func() {
			m.processes = slices.DeleteFunc(m.processes, func(p *os.Process) bool { return p == command.Process })
			if ended != nil {
				ended()
			}
		})
	}()
	return command.Process
}

func (m *machine) signal(s syscall.Signal) {
	for _, p := range m.processes {
		_ = p.Signal(s) // it may have exited
	}
}

// destroy takes the machine's power and its network for good.
func (m *machine) destroy() {
	if !m.destroyed {
		m.w.note("%s is destroyed", m.id)
		m.destroyed = true
		m.signal(syscall.SIGKILL)
		m.w.Unplug(m.id)
	}
}

func (m *machine) drop(rule string) { m.w.Drop(m.id, rule) }
