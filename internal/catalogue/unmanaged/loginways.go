package unmanaged

import (
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// loginWay is a product through which somebody gets a shell from another machine. Its lists are separated by spaces.
type loginWay struct {
	daemons  string // programs that offer or serve a login whenever they run
	agents   string // programs that have other uses too, and offer a login only if policy allows it
	sessions string // programs that mean a login if an agent has started them
	helpers  string // its other programs
	units    string // its services and sockets, as [unitName] returns them
	policy   string // what decides about logins instead of the host's passwords and keys
}

var openSSH = &loginWay{daemons: "sshd sshd-session", helpers: "sshd-auth sftp-server", units: "ssh sshd"}

const loginShells = "login su ash bash fish ksh sh dash zsh"

// loginWays is the list that all checks share. Each entry is a finding of ssh-absent, is no tenant, and has a
// unit that no fix may change.
var loginWays = []*loginWay{
	openSSH,
	{daemons: "dropbear", units: "dropbear"},
	{daemons: "tinysshd", units: "tinysshd"},
	{daemons: "telnetd in.telnetd in.rlogind in.rshd in.rexecd", units: "telnet rlogin rsh rexec"},
	{daemons: "teleport", units: "teleport"},
	{daemons: "cockpit-ws cockpit-tls", helpers: "cockpit-session cockpit-bridge", units: "cockpit"},
	{daemons: "xrdp", helpers: "xrdp-sesman", units: "xrdp xrdp-sesman"},
	{daemons: "Xvnc Xtigervnc Xtightvnc x11vnc", units: "vncserver tigervncserver x11vnc"},
	{daemons: "ttyd gotty shellinaboxd", units: "ttyd gotty shellinabox shellinaboxd"},
	{daemons: "tmate upterm sshx"},
	{daemons: "mosh-server etserver", helpers: "etterminal", policy: "SSH"},
	{daemons: "meshagent", units: "meshagent", policy: "MeshCentral"},
	{
		agents: "amazon-ssm-agent ssm-agent-worker", daemons: "ssm-session-worker", helpers: "ssm-document-worker ssm-session-logger",
		units: "amazon-ssm-agent snap.amazon-ssm-agent.amazon-ssm-agent", policy: "the IAM policy for Session Manager",
	},
	{agents: "tailscaled", sessions: "tailscaled " + loginShells, units: "tailscaled", policy: "the configuration of Tailscale SSH"},
	{agents: "netbird", sessions: loginShells, units: "netbird", policy: "the configuration of NetBird's SSH server"},
}

func namesProgram(programs, name string) bool {
	for program := range strings.FieldsSeq(programs) {
		if listsProgram([]string{program}, name) {
			return true
		}
	}
	return false
}

func findWay(is func(*loginWay) bool) *loginWay {
	if i := slices.IndexFunc(loginWays, is); i >= 0 {
		return loginWays[i]
	}
	return nil
}

func wayOfDaemon(name string) *loginWay {
	return findWay(func(w *loginWay) bool { return namesProgram(w.daemons, name) })
}

func wayOfAgent(name string) *loginWay {
	return findWay(func(w *loginWay) bool { return namesProgram(w.agents, name) })
}

func wayOfUnit(unit string) *loginWay {
	return findWay(func(w *loginWay) bool { return slices.Contains(strings.Fields(w.units), unitName(unit)) })
}

// servesLogins reports whether a program is a part of a way to log in.
func servesLogins(name string) bool {
	return slices.ContainsFunc(loginWays, func(w *loginWay) bool {
		return namesProgram(w.daemons, name) || namesProgram(w.agents, name) || namesProgram(w.helpers, name)
	})
}

// remoteLogin is a way to log in that a host offers.
type remoteLogin struct {
	way   *loginWay
	name  string // of the program or the socket
	doubt string // why it may be closed
}

// remoteLogins lists the daemons and agents that run, and the sockets that listen. With an error there may be more.
func (r *run) remoteLogins() ([]remoteLogin, error) {
	processes, err := r.Processes()
	if err != nil {
		return nil, err
	}
	var found []remoteLogin
	for _, p := range processes {
		login := remoteLogin{way: wayOfDaemon(p.Name), name: p.Name}
		if way := wayOfAgent(p.Name); way != nil {
			login = way.ofAgent(processes)
		}
		if login.way != nil && !slices.Contains(found, login) {
			found = append(found, login)
		}
	}
	sockets, err := r.loginSockets()
	for _, socket := range sockets {
		found = append(found, remoteLogin{way: socket.way, name: socket.name})
	}
	if name := r.runningProgram("inetd", "xinetd", "inetutils-inetd"); name != "" {
		err = fmt.Errorf("%s runs, and may start a daemon for each connection", name)
	}
	return found, err
}

// ofAgent describes an agent that runs. Only a session proves that it offers a login.
func (w *loginWay) ofAgent(processes []host.ProcessSummary) remoteLogin {
	login := remoteLogin{way: w, name: strings.Fields(w.agents)[0]}
	agents := map[int]bool{}
	for _, p := range processes {
		agents[p.PID] = namesProgram(w.agents, p.Name)
	}
	isSession := func(p host.ProcessSummary) bool {
		return namesProgram(w.daemons, p.Name) || agents[p.Parent] && namesProgram(w.sessions, p.Name)
	}
	if !slices.ContainsFunc(processes, isSession) {
		login.doubt = login.name + " opens a shell if " + w.policy + " allows it, which hostcheck cannot read"
	}
	return login
}
