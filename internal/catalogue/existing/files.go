package existing

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

var filesProtected = check{
	id: "server-files-protected",
	verify: func(r *run) {
		r.configured(func(s *Server) {
			if s.PID == 0 {
				r.pending(s.String(), needsStart(s))
				return
			}
			files := append([]string{s.OnHost(s.Binary)}, s.configFiles()...)
			environment, err := r.environmentFiles(s)
			if err != nil {
				r.unknown(s.Unit, "readable", err)
				return
			}
			r.unchangeable(s, append(files, environment...)...)
		})
	},
}

var pluginsProtected = check{
	id: "plugins-protected",
	verify: func(r *run) {
		r.configured(func(s *Server) {
			dir := s.Setting("plugin_directory")
			if dir == "" {
				r.pass("plugin_directory", "not set, or closed to the server's account", "not set")
				return
			}
			if s.PID == 0 {
				r.pending(s.String(), needsStart(s))
				return
			}
			dir = s.OnHost(dir)
			names, err := r.ReadDir(dir)
			if err != nil {
				r.unknown(dir, "readable", err)
				return
			}
			files := []string{dir}
			for _, name := range names {
				files = append(files, path.Join(dir, name))
			}
			r.unchangeable(s, files...)
		})
	},
}

// unchangeable checks that a server's account can neither write to files nor replace them.
func (r *run) unchangeable(s *Server, files ...string) {
	const want = "closed to the server's account for writing"
	user, group := r.account(s)
	if slices.Contains(s.Process.UIDs[:], 0) {
		r.fail(s.String(), want, "root can change all files", "# see server-unprivileged")
		return
	}
	var writable []string
	for _, file := range files {
		found, err := r.writable(s, file)
		if err != nil {
			r.unknown(file, want, err)
			return
		}
		for _, p := range found {
			if !slices.Contains(writable, p) {
				writable = append(writable, p)
			}
		}
	}
	var fix []string
	closing := slices.DeleteFunc(slices.Clone(writable), func(p string) bool {
		mine := r.needsToWrite(s, p)
		if mine {
			fix = append(fix, "# move the files out of "+quote(p)+", in which the server keeps its own")
		}
		return mine
	})
	if len(closing) > 0 {
		fix = append(fix, fmt.Sprintf("chown root:%s %s && chmod g=rX,o-w %[2]s", group, quote(closing...)))
	}
	got := want
	if len(writable) > 0 {
		got = user + " can write to " + list(writable, "")
	}
	r.hold(len(writable) == 0, strings.Join(files, ", "), want, got, fix...)
}

// writable lists what a server's account can write to of a path: the file itself, and directories above it, in which it could replace the rest.
func (r *run) writable(s *Server, p string) ([]string, error) {
	if _, err := r.Stat(p); err != nil { // also a loop of symbolic links
		return nil, err
	}
	var out []string
	for at := p; ; at = path.Dir(at) {
		info, err := r.Lstat(at)
		if err != nil {
			return nil, err
		}
		if info.Mode&fs.ModeSymlink != 0 {
			target := info.Target
			if !path.IsAbs(target) {
				target = path.Join(path.Dir(at), target)
			}
			more, err := r.writable(s, path.Clean(target))
			if err != nil {
				return nil, err
			}
			out = append(out, more...)
			continue
		}
		sticky := at != p && info.Mode&fs.ModeSticky != 0 && uint64(info.UID) != s.Process.UIDs[1]
		if canWrite(s.Process, info) && !sticky {
			out = append(out, at)
		}
		if at == "/" {
			return out, nil
		}
	}
}

// canWrite reports whether a process may write to a file, or may change its mode as its owner. ACLs appear in the bits of the group.
func canWrite(p host.Process, info host.FileInfo) bool {
	switch {
	case uint64(info.UID) == p.UIDs[1]:
		return true
	case uint64(info.GID) == p.GIDs[1], slices.Contains(p.Groups, uint64(info.GID)):
		return info.Mode.Perm()&0o020 != 0
	}
	return info.Mode.Perm()&0o002 != 0
}

// needsToWrite reports whether a directory is the one of a server's data or logs.
func (r *run) needsToWrite(s *Server, dir string) bool {
	_, storage := s.Storage()
	return dir == storage || slices.ContainsFunc(r.openLogs(s), func(log string) bool { return path.Dir(log) == dir })
}

var filesClosed = check{
	id: "secret-files-closed",
	verify: func(r *run) {
		r.configured(func(s *Server) {
			files := s.keyFiles()
			environment, err := r.environmentFiles(s)
			if err != nil {
				r.unknown(s.Unit, "readable", err)
				return
			}
			for _, file := range environment {
				if info, err := r.Stat(file); err != nil || info.Size > 0 {
					files = append(files, file)
				}
			}
			for _, file := range files {
				r.closed(file)
			}
			if len(files) == 0 {
				r.pass(s.String(), "no files with keys that other accounts can read", "uses no files with keys")
			}
		})
	},
}

// environmentFiles lists those of a server's unit that exist.
func (r *run) environmentFiles(s *Server) ([]string, error) {
	if s.Unit == "" {
		return nil, nil
	}
	unit, err := r.Unit(r.ctx, s.Unit)
	if err != nil {
		return nil, err
	}
	var list [][]any // of paths, each with whether it may be missing
	_ = json.Unmarshal([]byte(unit.Properties["EnvironmentFiles"]), &list)
	var out []string
	for _, one := range list {
		if len(one) == 0 {
			continue
		}
		if file, ok := one[0].(string); ok && r.exists(file) {
			out = append(out, file)
		}
	}
	return out, nil
}

// keyFiles lists the files with private keys that the configuration names.
func (s *Server) keyFiles() []string {
	var out []string
	if s.Config == nil || s.Config.Settings == nil {
		return nil
	}
	for name, values := range s.Config.Settings.All() {
		key := name[strings.LastIndexByte(name, '.')+1:]
		if key != "tls_key_file" && key != "tls_client_key" && key != "tls_client_key_file" && key != "leader_client_key_file" {
			continue
		}
		for _, v := range values {
			if file := s.OnHost(v.Text); v.Text != "" && !slices.Contains(out, file) {
				out = append(out, file)
			}
		}
	}
	return out
}

// closed checks that accounts other than a file's owner and group cannot get to it: by its own mode, or by that of a directory above it.
func (r *run) closed(p string) {
	const want = "closed to other accounts"
	bits := fs.FileMode(0o7)
	for at := p; ; at = path.Dir(at) {
		info, err := r.Stat(at)
		if err != nil {
			r.unknown(at, want, err)
			return
		}
		if info.Mode.Perm()&bits == 0 {
			r.pass(p, want, fmt.Sprintf("%s has mode %04o", at, info.Mode.Perm()))
			return
		}
		if at == "/" {
			break
		}
		bits = 0o1
	}
	info, _ := r.Stat(p)
	r.fail(p, want, fmt.Sprintf("mode %04o", info.Mode.Perm()), "chmod o= "+quote(p))
}

func isAbsent(err error) bool { return errors.Is(err, fs.ErrNotExist) }
