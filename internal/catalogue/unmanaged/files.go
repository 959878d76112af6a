package unmanaged

import (
	"encoding/json"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/access"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

var filesProtected = check{
	id: "vault-config-immutable",
	verify: func(r *run) {
		r.withRights(func(x *rights) {
			unit, err := r.unitFiles(x.s)
			if err != nil {
				r.unknown(x.s.Unit, "readable", err)
				return
			}
			r.allFilesKnown(x.s)
			// A directory of the configuration counts too, since the server reads each new file in it.
			x.unchangeable(slices.Concat(r.programs(x.s), x.s.Paths, x.s.configFiles(), unit), r.trustedFiles(x.s))
		})
	},
}

var pluginsProtected = check{
	id: "plugin-directory-protected",
	verify: func(r *run) {
		r.withRights(func(x *rights) {
			dir := x.s.Setting("plugin_directory")
			if dir == "" {
				r.pass("plugin_directory", "not set, or changed only by root", "not set")
				return
			}
			if _, err := r.ReadDir(x.s.OnHost(dir)); err != nil {
				r.unknown(dir, "readable", err)
				return
			}
			x.unchangeable(r.plugins(x.s), nil)
		})
	},
}

var filesClosed = check{
	id: "secret-files-closed",
	verify: func(r *run) {
		r.withRights(func(x *rights) {
			before := len(r.out)
			r.allFilesKnown(x.s)
			for _, file := range r.secretFiles(x.s) {
				x.closed(file, access.Read, nil)
			}
			credentials, err := r.unitSecrets(x.s)
			if err != nil {
				r.unknown(x.s.Unit, "readable", err)
			}
			for _, file := range credentials {
				x.closed(file, 0, nil) // systemd reads it for the server.
			}
			x.scriptsClosed()
			for _, log := range r.auditLogs(x.s) {
				// The server sets the device's mode whenever it opens the file, so chmod would not last.
				x.closed(log, access.Write, r.shipsLogs,
					"# enable the audit device of "+quote(log)+" again with mode=0600, or with mode=0640 and a group that has "+
						"only the program that sends the logs;", "# only root and the server may write to the directories above it")
			}
			if len(r.out) == before {
				r.pass(x.s.String(), "no files with keys that other accounts can read", "uses no files with keys")
			}
		})
	},
}

// programs lists the code that runs as the server or starts it: the program under each name by which it is started,
// wrappers, and libraries of the seal.
func (r *run) programs(s *Server) []string {
	var out []string
	for i, program := range []string{s.Binary, r.startedAs(s), s.next, s.Setting("seal.pkcs11.lib")} {
		if path.IsAbs(program) && (r.exists(s.OnHost(program)) || i == 0) {
			out = append(out, s.OnHost(program))
		}
	}
	return append(out, slices.DeleteFunc(slices.Clone(s.scripts), func(file string) bool { return !r.exists(file) })...)
}

// startedAs returns the path by which a server was started, which may be a link or a wrapper. It is "" if that is not
// known.
func (r *run) startedAs(s *Server) string {
	name := s.Arguments[0]
	if strings.Contains(name, "/") {
		if !path.IsAbs(name) {
			return path.Join("/", s.dir, name)
		}
		return name
	}
	for dir := range strings.SplitSeq(s.Process.Variables["PATH"], ":") {
		if file := path.Join(dir, name); path.IsAbs(file) && r.exists(s.OnHost(file)) {
			return file
		}
	}
	return ""
}

// unitFiles lists the files that define a server's unit, and the programs and scripts that the unit runs.
func (r *run) unitFiles(s *Server) ([]string, error) {
	if s.Unit == "" {
		return nil, nil
	}
	u, err := r.Unit(r.ctx, s.Unit)
	if err != nil {
		return nil, err
	}
	return append(r.filesOfUnit(u), environmentFiles(r.Host, u)...), nil
}

// filesOfUnit is unitFiles without the environment files.
func (r *run) filesOfUnit(u host.Unit) []string {
	files := strings.Fields(u.Properties["FragmentPath"] + " " + u.Properties["DropInPaths"])
	for _, step := range []string{"Condition", "StartPre", "Start", "StartPost", "Reload", "Stop", "StopPost"} {
		for _, words := range commands(u, "Exec"+step) {
			files = append(append(files, words[0]), scriptsOf(words)...)
		}
	}
	return slices.DeleteFunc(files, func(file string) bool { _, err := r.Stat(file); return !path.IsAbs(file) || isAbsent(err) })
}

// unitSecrets lists the files from which systemd gives the server variables and credentials, unless they are empty.
func (r *run) unitSecrets(s *Server) ([]string, error) {
	if s.Unit == "" {
		return nil, nil
	}
	u, err := r.Unit(r.ctx, s.Unit)
	if err != nil {
		return nil, err
	}
	files := environmentFiles(r.Host, u)
	var credentials [][2]string // name and source
	_ = json.Unmarshal([]byte(u.Properties["LoadCredential"]), &credentials)
	for _, c := range credentials {
		// A credential that the server reads as a certificate is no secret.
		public := slices.ContainsFunc(r.trustedFiles(s), func(file string) bool { return path.Base(file) == c[0] })
		if path.IsAbs(c[1]) && !public {
			files = append(files, c[1])
		}
	}
	return slices.DeleteFunc(files, func(file string) bool {
		info, err := r.Stat(file)
		return isAbsent(err) || err == nil && info.Size == 0
	}), nil
}

// plugins lists the plugin directory and what is in it. Vault Enterprise keeps each plugin in a directory of its own.
func (r *run) plugins(s *Server) []string {
	if s.Setting("plugin_directory") == "" {
		return nil
	}
	top := s.OnHost(s.Setting("plugin_directory"))
	out := []string{top}
	for i := 0; i < len(out); i++ {
		if out[i] != top && path.Dir(out[i]) != top {
			break
		}
		names, _ := r.ReadDir(out[i])
		for _, name := range names {
			out = append(out, path.Join(out[i], name))
		}
	}
	return out
}

// written lists the directories in which a server creates files.
func (r *run) written(s *Server) []string {
	_, storage := s.Storage()
	dirs := []string{storage}
	for _, log := range append(r.openLogs(s), r.filesOfAuditDevices(s)...) {
		dirs = append(dirs, path.Dir(log))
	}
	for _, name := range []string{"log_file", "pid_file", "listener.unix.address", "plugin_tmpdir", "ha_storage.raft.path"} {
		switch value := s.Setting(name); {
		case value == "":
		case strings.HasSuffix(value, "/") || name == "plugin_tmpdir" || name == "ha_storage.raft.path":
			dirs = append(dirs, s.OnHost(value))
		default:
			dirs = append(dirs, path.Dir(s.OnHost(value)))
		}
	}
	return unique(dirs)
}

// secretFiles lists the files with keys or credentials that the server reads.
func (r *run) secretFiles(s *Server) []string {
	if s.Config == nil || s.Config.Settings == nil {
		return nil
	}
	private, _, _ := r.namedFiles(s)
	return unique(private)
}

// trustedFiles lists the other files that the server's configuration names, such as certificates.
func (r *run) trustedFiles(s *Server) []string {
	if s.Config == nil || s.Config.Settings == nil {
		return nil
	}
	_, trusted, _ := r.namedFiles(s)
	return unique(trusted)
}

// allFilesKnown reports unknown if the configuration may name files that hostcheck does not know of.
func (r *run) allFilesKnown(s *Server) {
	_, _, unknown := r.namedFiles(s)
	for _, err := range unknown {
		r.unknown(strings.Join(s.Paths, ", "), "a list of the files that the server reads", err)
	}
}

// environmentFiles lists the environment files of a server's unit that exist.
func (r *run) environmentFiles(s *Server) ([]string, error) {
	if s.Unit == "" {
		return nil, nil
	}
	u, err := r.Unit(r.ctx, s.Unit)
	return environmentFiles(r.Host, u), err
}
