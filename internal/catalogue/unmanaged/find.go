package unmanaged

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/catalogue/serverconfig"
)

// Server is a Vault or OpenBao server on a host, as somebody has installed it.
type Server struct {
	Product    server.Product
	PID        int      // 0: it does not run
	Unit       string   // its own unit, which has started it or would; "" without one
	Supervisor string   // what starts it instead, together with other programs: "supervisord", "cron"
	Container  string   // "docker", "podman", …: the runtime, if it is in a container
	Binary     string   // path as the server sees it
	Arguments  []string // its command line
	Dev        bool     // started with -dev

	Process host.Process         // if it runs
	Config  *serverconfig.Config // nil without a -config argument
	Paths   []string             // of the configuration, on the host

	dir           string // in which relative paths are
	files         fileMapper
	main          bool     // it is the main process of its unit
	next          string   // the program that its unit would start now
	scripts       []string // that start it, with the files of its supervisor
	readOnlyFiles []string // of the configuration
}

// String names the server in a report.
func (s *Server) String() string {
	name := s.Product.Name
	switch {
	case s.Unit != "":
		name = s.Unit
	case s.Container != "":
		name += " in a " + s.Container + " container"
	case s.Supervisor != "":
		name += " under " + s.Supervisor
	}
	if s.PID == 0 {
		return name + " (stopped)"
	}
	return fmt.Sprintf("%s (process %d)", name, s.PID)
}

// Found are the servers of a host.
type Found struct {
	Servers []*Server
	Err     error
}

// Find looks for servers that run, and for those that a unit or a supervisor would start. The result is shared by all
// checks of a run.
func Find(ctx context.Context, h host.Host) Found {
	return host.Derive(h, "servers", func(h host.Host) Found {
		processes, err := h.Processes()
		if err != nil {
			return Found{Err: err}
		}
		var out Found
		for _, p := range processes {
			if !mayBeServer(h, p) {
				continue
			}
			s, err := running(h, p.PID)
			if err != nil {
				return Found{Err: fmt.Errorf("process %d (%s): %w", p.PID, p.Name, err)}
			}
			if s != nil {
				s.findStarter(ctx, h, processes)
				out.Servers = append(out.Servers, s)
			}
		}
		for _, s := range stoppedUnits(ctx, h) {
			// A unit may be left over for a server that now runs in another way.
			if !slices.ContainsFunc(out.Servers, func(have *Server) bool {
				return have.Unit == s.Unit || have.PID != 0 && slices.Equal(have.Paths, s.Paths)
			}) {
				out.Servers = append(out.Servers, s)
			}
		}
		if len(out.Servers) == 0 {
			for _, s := range supervised(h) {
				s.read(h)
				out.Servers = append(out.Servers, s)
			}
		}
		return out
	})
}

// mayBeServer looks at the name of a process and of its program. They differ if it was started through a link.
func mayBeServer(h host.Host, p host.ProcessSummary) bool {
	if mentionsServer(p.Name) {
		return true
	}
	link, _ := h.Lstat("/proc/" + pidText(p.PID) + "/exe")
	return mentionsServer(path.Base(link.Target))
}

func pidText(pid int) string { return strconv.Itoa(pid) }

// programName matches what packages and people call the program: vault-1.21.1, vault_ent, bao.real, .vault-wrapped.
var programName = lazy.Regexp(`^\.*(vault|bao|openbao)(v?[0-9].*|[-_.+].*)?$`)

// productOf recognises a server by the name of its program.
func productOf(program string) (server.Product, bool) {
	m := programName().FindStringSubmatch(path.Base(program))
	if m == nil {
		return server.Product{}, false
	}
	id := "vault"
	if m[1] != "vault" {
		id = "openbao"
	}
	p, err := server.Find(id)
	return p, err == nil
}

// running describes a process, if it is a server and not an agent, a proxy or a client, and still there.
func running(h host.Host, pid int) (*Server, error) {
	p, err := h.Process(pid)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESRCH) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if len(p.Arguments) < 2 || p.Arguments[1] != "server" {
		return nil, nil
	}
	exe, _ := h.Executable(pid) // Without it, the command line names the program.
	s := fromArguments(p.Arguments, exe.Path)
	if s == nil {
		return nil, nil
	}
	s.PID, s.Process = pid, p
	s.Unit, s.Container = owner(p.ControlGroup)
	if files, own := containerFiles(h, pid); own || s.Container != "" {
		s.files = files
		if s.Container == "" { // its control group is that of the runtime's caller: podman run --cgroups=disabled
			s.Container = runtimeOf(h, files)
		}
	}
	cwd, _ := h.Lstat(fmt.Sprintf("/proc/%d/cwd", pid)) // needed for relative paths only
	s.dir = cwd.Target
	s.read(h)
	return s, nil
}

// devFlags are the flags that start a server in dev mode.
var devFlags = []string{
	"dev", "dev-consul", "dev-four-cluster", "dev-ha", "dev-leased-kv", "dev-three-node", "dev-tls", "dev-transactional",
}

// fromArguments reads a command line such as "vault server -config=/etc/vault.d". program is the file that really runs,
// if that is known: a link named vault may lead to OpenBao.
func fromArguments(arguments []string, program string) *Server {
	if len(arguments) < 2 || arguments[1] != "server" {
		return nil
	}
	product, ok := productOf(program)
	if !ok {
		if product, ok = productOf(arguments[0]); !ok {
			return nil
		}
	}
	s := &Server{Product: product, Binary: cmp.Or(program, arguments[0]), Arguments: arguments}
	for i, a := range arguments {
		name, value, assigned := strings.Cut(a, "=")
		switch flag := strings.TrimLeft(name, "-"); {
		case flag == name:
		case flag == "config":
			if !assigned && i+1 < len(arguments) {
				value = arguments[i+1]
			}
			s.Paths = append(s.Paths, value)
		case slices.Contains(devFlags, flag):
			s.Dev = s.Dev || !assigned || isTrue(value)
		}
	}
	return s
}

// read reads the configuration.
func (s *Server) read(h host.Host) {
	for i, p := range s.Paths {
		s.Paths[i] = s.OnHost(p)
	}
	if len(s.Paths) > 0 {
		s.Config = serverconfig.ReadArguments(h, s.Paths...)
	}
	for _, file := range s.configFiles() {
		if m, _ := h.Metadata(file); m.ReadOnly || s.inPod() { // A pod gets a new copy at each start.
			s.readOnlyFiles = append(s.readOnlyFiles, file)
		}
	}
}

// OnHost returns the host's path of a file that the server names.
func (s *Server) OnHost(p string) string {
	if !path.IsAbs(p) {
		p = path.Join("/", s.dir, p)
	}
	return s.files.onHost(path.Clean(p))
}

// Setting returns the last value of a setting, which is the one that counts; "" if it is not set.
func (s *Server) Setting(name string) string {
	if s.Config == nil || s.Config.Settings == nil {
		return ""
	}
	for _, v := range slices.Backward(s.Config.Settings.Values(name)) {
		if !v.Ignored {
			return v.Text
		}
	}
	return ""
}

// Storage returns the type of the storage, and the directory of one that keeps its data on this host.
func (s *Server) Storage() (kind, dir string) {
	if s.Config == nil || s.Config.Settings == nil {
		return "", ""
	}
	if parts := strings.Split(s.Config.Settings.Below("storage"), "."); len(parts) > 1 {
		kind = parts[1]
	}
	p := s.Setting("storage." + kind + ".path")
	if kind == "raft" {
		p = cmp.Or(s.Process.Variables[s.Product.EnvPrefix+"RAFT_PATH"], s.Process.Variables["VAULT_RAFT_PATH"], p)
	}
	if p != "" && (kind == "raft" || kind == "file" || kind == "file_transactional" || kind == "pebbledb") {
		dir = s.OnHost(p)
	}
	return kind, dir
}

var containerGroup = lazy.Regexp(`^(docker|libpod|crio|cri-containerd|kubepods|lxc|machine)\b`)

var runtimes = map[string]string{"docker": "docker", "libpod": "podman", "crio": "kubernetes", "cri-containerd": "kubernetes", "kubepods": "kubernetes", "lxc": "lxc", "machine": "nspawn"}

// owner reads from a control group which unit and which container runtime started the process.
func owner(group string) (unit, container string) {
	for part := range strings.SplitSeq(group, "/") {
		m := containerGroup().FindStringSubmatch(part)
		if m != nil && container == "" && part != "machine.slice" && !strings.HasSuffix(part, ".service") { // docker.service is the runtime itself
			container = runtimes[m[1]]
		}
		if strings.HasSuffix(part, ".service") && !strings.HasPrefix(part, "user@") && !strings.HasPrefix(part, "docker") && !strings.HasPrefix(part, "containerd") {
			unit = part
		}
	}
	return unit, container
}
