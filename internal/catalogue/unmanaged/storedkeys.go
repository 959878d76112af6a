package unmanaged

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/keysearch"
	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

const noStoredKeys = "no unseal keys, recovery keys or root tokens"

var keysAbsent = check{
	id: "unseal-keys-absent",
	verify: func(r *run) {
		if len(r.servers) == 0 {
			return
		}
		scope, err := r.keyScope()
		if err != nil {
			r.unknown("mounts and home directories", noStoredKeys, err)
			return
		}
		found, err := r.ServerKeys(r.ctx, scope)
		if err != nil {
			r.unknown("files", noStoredKeys, err)
			return
		}
		for _, f := range found.Files {
			r.reportKeys(f)
		}
		for _, gap := range found.Gaps {
			err := errors.New(gap.Reason)
			if gap.Denied {
				err = fs.ErrPermission
			}
			r.unknown(printablePath(gap.Path), noStoredKeys, err)
		}
		if len(r.out) == 0 {
			r.pass("files", noStoredKeys, fmt.Sprintf("none in %d files, of which %d were too long to read to the end", found.Searched, found.InPart))
		}
	},
}

// printablePath allows for a file that a slip of the hand has named after a token.
func printablePath(p string) string { return oneLine(secrets.RedactMessage(p)) }

// reportKeys gives no command as a fix, because the file may be the only copy of the keys.
func (r *run) reportKeys(f keysearch.File) {
	file := printablePath(f.Path)
	var got, fix []string
	if f.Key > 0 {
		got = append(got, fmt.Sprintf("an unseal key or a recovery key in line %d", f.Key))
		fix = append(fix,
			"# this may be the only copy of the keys: first give each share to its holder, away from this host",
			"# if a script unseals the server with them, unseal by hand from now on, or migrate to a seal such as a KMS or transit",
			"# replace the keys, since backups of this host contain them: operator rekey, with -target=recovery for recovery keys",
			"# keep the old keys offline for as long as you keep snapshots from before the rekey")
	}
	if f.RootToken > 0 {
		got = append(got, fmt.Sprintf("a root token in line %d", f.RootToken))
		fix = append(fix, "# make sure that an admin can log in without the root token, and revoke it: token revoke -self")
	}
	switch {
	case len(got) > 0:
		r.fail(file, noStoredKeys, strings.Join(got, ", and "), append(fix, "# then remove the secrets from "+quote(file))...)
	case !r.isCheckedElsewhere(f.Path):
		r.unknown(file, noStoredKeys, fmt.Errorf("line %d contains a token that may be a root token; `token lookup` shows its policies", f.Token))
	}
}

// isCheckedElsewhere reports whether another check decides about an ordinary token in a file, such as a transit seal's.
func (r *run) isCheckedElsewhere(file string) bool {
	return isTokenFile(file) || slices.ContainsFunc(r.servers, func(s *Server) bool {
		own := slices.Concat(s.Paths, s.scripts)
		if s.Unit != "" {
			u, _ := r.Unit(r.ctx, s.Unit) // Without the unit, the token stays unknown.
			own = append(own, environmentFiles(r.Host, u)...)
		}
		return slices.Contains(own, file)
	})
}

var (
	// likelyPlaces are searched from the start, so that a large tree elsewhere cannot use up their time.
	likelyPlaces = strings.Fields(`
		/etc /root /home /opt /srv /tmp /var/tmp /dev/shm /var/log /var/spool/cron /var/lib/cloud /etc/systemd/system
		/usr/local /usr/bin /usr/sbin /usr/lib/systemd/system /`)
	// foreignPlaces contain only what the kernel, packages, images and tools have put there.
	foreignPlaces = strings.Fields(`
		/proc /sys /dev /usr /usr/local/go /snap /nix/store /var/cache /var/lib/apt /var/lib/dpkg /var/lib/snapd /var/lib/flatpak
		/var/lib/containerd /run/containerd docker/overlay2 docker/rootfs containers/storage/overlay
		.git .snapshots .cache/go-build .cargo/registry .rustup pkg/mod node_modules site-packages dist-packages ansible_collections`)
	// foreignFileSystems belong to the kernel, to images or to other machines, where a read can hang.
	foreignFileSystems = strings.Fields(`
		9p afs autofs bpf ceph cgroup cgroup2 cifs debugfs devpts devtmpfs fuse glusterfs lustre nfs nfs4 nsfs proc
		rpc_pipefs smb3 squashfs sysfs tracefs vboxsf virtiofs`)
)

func isForeignMount(m host.Mount) bool {
	kind, _, _ := strings.Cut(m.FSType, ".")
	return m.Point != "/" && slices.Contains(foreignFileSystems, kind)
}

// keyScope covers the host's own file systems.
func (r *run) keyScope() (keysearch.Scope, error) {
	mounts, err := r.Mounts()
	if err != nil {
		return keysearch.Scope{}, err
	}
	homes, err := r.homes()
	if err != nil {
		return keysearch.Scope{}, err
	}
	scope := keysearch.Scope{Skip: slices.Clone(foreignPlaces)}
	for _, m := range mounts {
		if isForeignMount(m) && isForeignMount(mountOf(mounts, m.Point)) { // A disk can be mounted over autofs.
			scope.Skip = append(scope.Skip, m.Point)
		}
	}
	var ofServers []string
	for _, s := range r.servers {
		own := s.keyScope()
		ofServers = append(ofServers, own.Roots...)
		scope.Skip = append(scope.Skip, own.Skip...)
	}
	for _, root := range slices.Concat(ofServers, homes, likelyPlaces) {
		if !isForeignMount(mountOf(mounts, root)) {
			scope.Roots = appendNew(scope.Roots, root)
		}
	}
	return scope, nil
}

// keyScope covers a server's directories, without its encrypted entries and the files that its seal needs.
func (s *Server) keyScope() keysearch.Scope {
	var scope keysearch.Scope
	for _, p := range s.Paths {
		scope.Roots = append(scope.Roots, p, path.Dir(p))
	}
	scope.Roots = append(scope.Roots, s.scripts...)
	if s.Container != "" {
		for _, dir := range []string{"/home", "/openbao", "/root", "/tmp", "/vault"} {
			scope.Roots = append(scope.Roots, s.OnHost(dir))
		}
	}
	if s.Config == nil || s.Config.Settings == nil {
		return scope
	}
	kind, dir := s.Storage()
	if dir != "" {
		scope.Roots = append(scope.Roots, dir)
	}
	if dir != "" && kind == "file" {
		for _, entries := range []string{"auth", "logical", "namespaces", "sys"} {
			scope.Skip = append(scope.Skip, path.Join(dir, entries))
		}
	}
	for _, name := range []string{"seal.static.current_key", "seal.static.previous_key"} {
		if file, isFile := strings.CutPrefix(s.Setting(name), "file://"); isFile {
			scope.Skip = append(scope.Skip, s.OnHost(file))
		}
	}
	return scope
}
