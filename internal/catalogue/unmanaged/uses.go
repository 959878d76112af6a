package unmanaged

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/catalogue/access"
	"github.com/strongroom/strongroom/internal/vault/backends"
)

// The functions in this file find the devices and files that a fix must not take from a server.

// library names what a server loads whose needs hostcheck cannot know, or returns "". The library of an HSM, a TPM or a
// smart card opens devices, sockets and files of its own, and often only when the server unseals.
func (r *run) library(s *Server) string {
	if s.Config == nil || s.Config.Settings == nil {
		return "what its configuration names"
	}
	const hsm = "the HSM"
	for _, b := range s.Config.Settings.Blocks {
		switch {
		case b.Type == "pkcs11": // a seal, or the library of managed keys
			return hsm
		case b.Kind == "seal" && !backends.Known(b.Kind, b.Type):
			return "the seal " + quote(b.Type)
		}
	}
	configured, err := r.backends(s)
	if err != nil {
		return "what its environment names"
	}
	for _, name := range configured.Environment.Names {
		sealsByHSM := strings.HasSuffix(name, "_SEAL_TYPE") && strings.EqualFold(configured.Environment.Values[name], "pkcs11")
		if sealsByHSM || strings.HasSuffix(name, "_HSM_LIB") {
			return hsm
		}
	}
	return ""
}

// commonDevice matches the files below /dev that every account and every sandbox has.
var commonDevice = lazy.Regexp(`^/dev/(full|log|null|ptmx|u?random|std(in|out|err)|tty|zero|(fd|pts|shm)/.*)$`)

// deviceGroups are the groups by which distributions and vendors give access to TPMs, tokens and HSMs.
var deviceGroups = strings.Fields("dialout hsmusers nfast pcscd pkcs11 plugdev scard tss yubihsm")

// device names a device that a server uses or was given access to, or returns "".
func (r *run) device(s *Server) string {
	if library := r.library(s); library != "" {
		return library
	}
	for _, file := range r.usedFiles(s) {
		if strings.HasPrefix(file, "/dev/") && !commonDevice().MatchString(file) {
			return quote(file)
		}
	}
	x, err := r.rightsOf(s)
	if err != nil {
		return ""
	}
	return x.grantedDevice()
}

// grantedDevice names a device to which the unit, a group or the device's own permissions admit the server, or returns "".
func (x *rights) grantedDevice() string {
	var groups []string
	if x.s.Unit != "" {
		const ofProtectClock = `[["char-rtc","r"]]`
		unit, _ := x.Unit(x.ctx, x.s.Unit)
		if !slices.Contains([]string{"", "[]", ofProtectClock}, unit.Properties["DeviceAllow"]) {
			return "the devices in DeviceAllow"
		}
		groups = strings.Fields(unit.Properties["SupplementaryGroups"])
	}
	for _, gid := range x.own.Groups {
		groups = append(groups, x.accounts.GroupName(gid))
	}
	for _, name := range groups {
		if slices.Contains(deviceGroups, name) {
			return "the devices of the group " + name
		}
	}
	if x.own.UID == 0 || x.own.UID == access.NoID {
		return ""
	}
	names, _ := x.ReadDir("/dev")
	for _, name := range names {
		p, err := access.Resolve(x.Host, "/dev/"+name)
		if err != nil || p.Target.Mode&fs.ModeDevice == 0 || commonDevice().MatchString(p.Target.Path) {
			continue
		}
		if p.Target.Allows(x.own, access.Read) && !p.Target.Allows(access.Anybody, access.Read) {
			return quote(p.Target.Path)
		}
	}
	return ""
}

// usedFiles lists the files that a server is known to use, also by the targets of links.
func (r *run) usedFiles(s *Server) []string {
	files := slices.Concat(s.configFiles(), r.secretFiles(s), r.trustedFiles(s), r.programs(s), r.plugins(s), r.written(s),
		[]string{s.dir}, r.cloudCredentials(s.Process.Variables["HOME"]), r.mentionedPaths(s), r.openFilesOf(s))
	var out []string
	for _, file := range files {
		if file != "" {
			out = append(out, file, r.realPath(file))
		}
	}
	return out
}

// cloudCredentials lists the directories in a home in which the clouds' libraries find credentials by themselves.
func (r *run) cloudCredentials(home string) []string {
	var out []string
	for _, name := range []string{".aws", ".azure", ".config/gcloud", ".oci"} {
		if dir := path.Join(home, name); home != "" && r.exists(dir) {
			out = append(out, dir)
		}
	}
	return out
}

// mentionedPath matches a path in a setting, such as the socket in unix:///tmp/consul.sock or in host=/tmp.
var mentionedPath = lazy.Regexp(`(?:^|[\s=(]|(?:unix|file):(?://)?)(/[\w./-]+)`)

// mentionedPaths lists what exists of the paths in the settings of a server and of its audit devices.
func (r *run) mentionedPaths(s *Server) []string {
	var texts []string
	if s.Config != nil && s.Config.Settings != nil {
		for _, values := range s.Config.Settings.All() {
			for _, v := range values {
				texts = append(texts, v.Text)
			}
		}
	}
	devices, _ := r.AuditDevices(r.ctx) // Without a token, only the files that the server has open are known.
	for _, d := range devices {
		texts = append(texts, d.Options["file_path"], d.Options["address"])
	}
	var out []string
	for _, text := range texts {
		for _, m := range mentionedPath().FindAllStringSubmatch(text, -1) {
			if r.exists(m[1]) {
				out = append(out, m[1])
			}
		}
	}
	return unique(out)
}

// filesOfAuditDevices lists the files that a server opens when it becomes the active node. It needs a token.
func (r *run) filesOfAuditDevices(s *Server) []string {
	if s != r.asked() {
		return nil
	}
	devices, _ := r.AuditDevices(r.ctx)
	var out []string
	for _, d := range devices {
		file := d.Options["file_path"]
		isStream := standardStream().MatchString(file) || strings.HasPrefix(file, "/dev/")
		if d.Type == "file" && path.IsAbs(file) && !isStream {
			out = append(out, s.OnHost(file))
		}
	}
	return out
}

// openFilesOf lists what a server and its plugins have open.
func (r *run) openFilesOf(s *Server) []string {
	if s.PID == 0 {
		return nil
	}
	processes, _ := r.Processes()
	var out []string
	for pid := range s.descendants(processes) {
		for _, d := range r.descriptors(pid) {
			out = append(out, d.file)
		}
	}
	return unique(out)
}
