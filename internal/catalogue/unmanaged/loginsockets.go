package unmanaged

import (
	"encoding/json"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// loginSocket is a socket unit that starts a login daemon when somebody connects.
type loginSocket struct {
	way           *loginWay
	name          string
	command       []string // of its service, if that is known
	ports         []uint16
	perConnection bool // Each connection gets a daemon of its own.
}

// loginSockets lists the sockets that listen for logins, whatever their names are. With an error there may be more.
func (r *run) loginSockets() ([]loginSocket, error) {
	if !r.hasSystemd() {
		return nil, nil
	}
	type result struct {
		sockets []loginSocket
		err     error
	}
	found := host.Derive(r.Host, "login sockets", func(h host.Host) (out result) {
		r := &run{Host: h, ctx: r.ctx}
		names, err := r.activeSockets()
		out.err = err
		for _, name := range names {
			socket, err := r.readSocket(name)
			if socket.way != nil {
				out.sockets = append(out.sockets, socket)
			}
			out.err = errors.Join(out.err, err)
		}
		return out
	})
	return found.sockets, found.err
}

func (r *run) sshSockets() []loginSocket {
	sockets, _ := r.loginSockets() // The checks of logins report the error.
	return slices.DeleteFunc(slices.Clone(sockets), func(s loginSocket) bool { return s.way != openSSH })
}

// activeSockets lists the socket units that listen, without those of the system's own services.
func (r *run) activeSockets() ([]string, error) {
	units, err := r.Units(r.ctx)
	var names []string
	for _, u := range units {
		name, isSocket := strings.CutSuffix(u.Name, ".socket")
		if isSocket && u.ActiveState == "active" && !isSystem(name) {
			names = append(names, u.Name)
		}
	}
	return names, err
}

// readSocket describes a socket unit. Its way is nil if it offers no login to other machines.
func (r *run) readSocket(name string) (loginSocket, error) {
	stem := strings.TrimSuffix(name, ".socket")
	socket := loginSocket{way: wayOfUnit(stem), name: name}
	unit, err := r.Unit(r.ctx, name)
	if err != nil {
		return socket, err
	}
	var listens [][2]string // type and address
	_ = json.Unmarshal([]byte(unit.Properties["Listen"]), &listens)
	for _, l := range listens {
		if _, port := splitAddress(l[1]); strings.Contains(l[1], ":") {
			socket.ports = append(socket.ports, port)
		}
	}
	if len(socket.ports) == 0 { // It listens on files only.
		return socket, nil
	}
	socket.perConnection = unit.Properties["Accept"] == "yes"
	serviceName := unit.Properties["Triggers"]
	if socket.perConnection { // systemd describes any instance of a template, without starting it.
		serviceName = unitName(stem) + "@hostcheck.service"
	}
	service, err := r.Unit(r.ctx, serviceName)
	if err != nil {
		return socket, err
	}
	for _, words := range commands(service, "ExecStart") {
		if way := wayOfDaemon(path.Base(words[0])); way != nil {
			socket.way = way
			reader := newLaunchReader(r.Host)
			reader.readEnvironment(service)
			socket.command = reader.expand(words)
		}
	}
	return socket, nil
}
