package unmanaged

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

var singleTenant = check{
	id: "tenancy-units-known",
	verify: func(r *run) {
		const source, want = "services and containers", "the server, the system and its monitoring"
		processes, err := r.Processes()
		if err != nil {
			r.unknown("/proc", "readable", err)
			return
		}
		c := r.newCensus(processes)
		var tenants, units, programs, doubts []string
		for _, p := range processes {
			program := fmt.Sprintf("%s (process %d)", oneLine(p.Name), p.PID)
			unit, container := c.place(p)
			switch verdict := c.judge(p); {
			case verdict == belongs:
			case verdict == unclear:
				doubts = append(doubts, program)
			case verdict == foreignService && !slices.Contains(units, unit):
				tenants, units = append(tenants, unit), append(units, unit)
			case verdict == foreignService:
			case container != "":
				tenants, programs = append(tenants, program+" in a "+container+" container"), append(programs, program)
			case unit != "":
				tenants, programs = append(tenants, program+" in "+unit), append(programs, program)
			default:
				tenants, programs = append(tenants, program+" of no service"), append(programs, program)
			}
		}
		fix := []string{"# keep what people need to log in, such as a VPN, and what the seal needs, such as the service of an HSM"}
		if len(units) > 0 {
			fix = append(fix, "# move what is needed to other machines, and stop the rest: systemctl disable --now "+quote(units...))
		}
		if len(programs) > 0 {
			fix = append(fix, "# end "+list(programs, "")+", and what starts them")
		}
		if len(tenants) > 0 || len(doubts) == 0 {
			r.hold(len(tenants) == 0, source, want, list(tenants, "nothing else"), fix...)
		}
		if len(doubts) > 0 {
			r.unknown("sessions and jobs", want, fmt.Errorf("hostcheck does not know what these are for: %s", list(doubts, "")))
		}
		for _, s := range r.servers {
			if s.Container != "" {
				r.fail(s.String(), "a machine of its own",
					"in a container, which shares the kernel with all others: the lowest tier of the guide",
					"# run the server as a systemd service on a machine of its own")
			}
		}
	},
}

// standing is what a process is to a host that should run nothing but the server.
type standing int

const (
	belongs        standing = iota
	unclear                 // an unknown program that a person or a job has started, and that may end soon
	foreignProgram          // another workload that has no service of its own
	foreignService          // another workload's service
)

// census knows how the processes of a host are related.
type census struct {
	servers  []*Server
	byPID    map[int]host.ProcessSummary
	ours     map[int]bool    // the servers and hostcheck, with the processes above them
	mixed    map[string]bool // services that contain one of ours or a known daemon, and perhaps more
	accounts map[uint64]bool // root, and the accounts of ours
	root     string          // the control group that contains the whole host
}

func (r *run) newCensus(processes []host.ProcessSummary) *census {
	c := &census{
		servers: r.servers, byPID: map[int]host.ProcessSummary{}, ours: map[int]bool{1: true},
		mixed: map[string]bool{}, accounts: map[uint64]bool{0: true},
	}
	for _, p := range processes {
		c.byPID[p.PID] = p
	}
	c.root = strings.TrimSuffix(strings.TrimSuffix(c.byPID[1].ControlGroup, "/init.scope"), "/")
	self, _ := r.Lstat("/proc/self") // Without it, the name must do.
	for _, p := range processes {
		isOurs := p.Name == "hostcheck" || strconv.Itoa(p.PID) == self.Target ||
			slices.ContainsFunc(r.servers, func(s *Server) bool { return s.PID == p.PID })
		if unit, _ := c.place(p); isOurs || isDaemon(p.Name) {
			c.mixed[unit] = true
		}
		if isOurs {
			c.accounts[p.UID] = true
			for _, q := range c.lineage(p) {
				c.ours[q.PID] = true
			}
		}
	}
	return c
}

// lineage returns a process and those above it.
func (c *census) lineage(p host.ProcessSummary) []host.ProcessSummary {
	var line []host.ProcessSummary
	for ok := true; ok && len(line) <= len(c.byPID); p, ok = c.byPID[p.Parent] {
		line = append(line, p)
	}
	return line
}

// place returns the service of a process and the runtime of its container.
func (c *census) place(p host.ProcessSummary) (unit, container string) {
	group := p.ControlGroup
	if rest, ok := below(group, c.root); ok {
		group = rest
	}
	for part := range strings.SplitSeq(group, "/") {
		if strings.HasSuffix(part, ".service") && !strings.HasPrefix(part, "user@") {
			unit = part
		}
	}
	_, container = owner(group)
	return unit, container
}

// judge decides by its service whether a process belongs on the host. Where there is none, or the service runs whatever
// it is given, the program's name decides.
func (c *census) judge(p host.ProcessSummary) standing {
	const kthreadd = 2
	unit, container := c.place(p)
	_, parentSeen := c.byPID[p.Parent]
	switch {
	case c.ours[p.PID] || p.Parent == kthreadd && !parentSeen || c.isPlugin(p) || slices.Contains(containerHelpers, p.Name):
		return belongs
	case container != "":
		if slices.ContainsFunc(c.servers, func(s *Server) bool { return s.PID != 0 && s.Process.ControlGroup == p.ControlGroup }) {
			return belongs
		}
		return foreignProgram
	case p.Unreadable != "" && (p.Name == "" || p.ControlGroup == ""):
		return unclear
	case isDaemon(p.Name):
		return belongs
	}
	ofUser := strings.Contains(p.ControlGroup, "/user@") // A user can give any name to a service.
	switch jobs := !ofUser && runsJobs(unit); {
	case !ofUser && !jobs && isSystem(unit):
		return belongs
	case unit != "" && !jobs && !c.mixed[unit]:
		return foreignService
	}
	login := c.inLogin(p)
	switch {
	case isUtility(p.Name) && (login || c.accounts[p.UID] || c.byPID[p.Parent].UID == p.UID && isDaemon(c.byPID[p.Parent].Name)):
		return belongs
	case p.Parent == 1 || !login && c.underSupervisor(p):
		return foreignProgram
	}
	return unclear
}

// isPlugin reports whether a process is a plugin of a server, or was started by one. Not every child of the server is:
// it inherits those of a script that ends with exec.
func (c *census) isPlugin(p host.ProcessSummary) bool {
	return slices.ContainsFunc(c.lineage(p), func(q host.ProcessSummary) bool {
		return slices.Contains(q.Environment, "PLUGIN_PROTOCOL_VERSIONS") &&
			slices.ContainsFunc(c.servers, func(s *Server) bool { return s.PID != 0 && s.PID == q.Parent })
	})
}

// inLogin reports whether a person has started a process in a terminal or from another machine.
func (c *census) inLogin(p host.ProcessSummary) bool {
	isLogin := func(q host.ProcessSummary) bool {
		return slices.Contains(terminalPrograms, q.Name) || servesLogins(q.Name)
	}
	if slices.ContainsFunc(c.lineage(p), isLogin) {
		return true
	}
	// cron's jobs can have sessions too.
	return strings.Contains(p.ControlGroup, "/session-") && !slices.ContainsFunc(c.lineage(p), func(q host.ProcessSummary) bool {
		return slices.Contains(schedulers, q.Name)
	})
}

// underSupervisor reports whether a process is kept running by a supervisor, or by a script that also starts a server.
func (c *census) underSupervisor(p host.ProcessSummary) bool {
	parent := c.byPID[p.Parent].Name
	if slices.Contains(supervisors, parent) && !slices.Contains(schedulers, parent) {
		return true
	}
	return !c.accounts[p.UID] && slices.ContainsFunc(c.servers, func(s *Server) bool {
		return s.PID != 0 && (p.Parent == s.PID || p.Parent == c.byPID[s.PID].Parent)
	})
}
