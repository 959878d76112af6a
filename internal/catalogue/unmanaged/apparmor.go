package unmanaged

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// profile returns the commands that give a server an AppArmor profile with access to the files that it uses now. The profile begins by reporting, so that
// nothing fails that the server needs only sometimes.
func (r *run) profile(s *Server, label string) []string {
	file := "/etc/apparmor.d/" + s.Product.Account
	if r.exists(file) {
		return []string{"# " + file + " exists: when it covers " + quote(s.Binary) + " and reports no denials, run aa-enforce " + file, s.restart()}
	}
	if name := r.loadedProfile(s, label); name != "" { // A second one would replace it, or keep it from being attached.
		return []string{"# the profile " + quote(name) + " is loaded: when it covers " + quote(s.Binary) +
			" and reports no denials, enforce it with aa-enforce", s.restart()}
	}
	var reads, writes []string // AppArmor sees the targets of links.
	for _, dir := range r.written(s) {
		writes = append(writes, r.realPath(dir))
	}
	for _, file := range slices.Concat(s.configFiles(), r.secretFiles(s), r.trustedFiles(s)) {
		if target := r.realPath(file); target != file {
			file = path.Dir(target) + "/*" // A renewal moves the link to a new file.
		}
		reads = append(reads, file)
	}
	for _, file := range s.configFiles() {
		reads = append(reads, path.Dir(file)+"/") // which the server lists, if it is the argument
	}
	plugins, library := s.Setting("plugin_directory"), s.Setting("seal.pkcs11.lib")
	for _, file := range slices.Concat(reads, writes, []string{s.Binary, plugins, library}) {
		if file != "" && !isPlainWord(strings.TrimSuffix(file, "*")) || s.Container != "" {
			return []string{"# write a profile: aa-genprof " + quote(s.Binary)}
		}
	}
	rules := []string{
		"include <abstractions/base>", "include <abstractions/nameservice>", "include <abstractions/ssl_certs>",
		"network,", "capability ipc_lock,", "capability net_bind_service,",
		s.Binary + " mr,",
	}
	for _, file := range unique(reads) {
		rules = append(rules, file+" r,")
	}
	for _, dir := range unique(writes) {
		rules = append(rules, fmt.Sprintf("%s/{,**} rwk,", dir))
	}
	if library != "" {
		rules = append(rules, s.OnHost(library)+" mr,")
	}
	if plugins != "" {
		rules = append(rules, s.OnHost(plugins)+"/** rix,")
	}
	rules = append(rules, "owner /{,var/}tmp/{,**} rwk,", "/run/systemd/notify w,", "/{proc,sys}/{,**} r,", "/etc/{machine-id,mime.types,os-release} r,", "/usr/share/mime/** r,")
	lines := []string{"include <tunables/global>", fmt.Sprintf("profile %s %s flags=(complain) {", s.Product.Account, s.Binary)}
	for _, rule := range rules {
		lines = append(lines, "  "+rule)
	}
	var fix []string
	if !r.exists("/usr/sbin/apparmor_parser") {
		fix = append(fix, r.install("apparmor"))
	}
	return append(fix,
		write(file, append(lines, "}")...), "apparmor_parser --replace "+file, s.restart(),
		`# when the kernel's log has had no apparmor="ALLOWED" of it for some days, enforce the profile.`,
		"# Seal and unseal the server in that time: only then does it use some devices and files.",
		"# It then also confines the command-line client, if that is the same program:",
		"# sed -i 's/ flags=(complain)//' "+file+" && apparmor_parser --replace "+file,
	)
}

// loadedProfile names a profile that the kernel already has for a server, or returns "". label is that of its process.
func (r *run) loadedProfile(s *Server, label string) string {
	if name, _, confined := strings.Cut(label, " ("); confined {
		return name
	}
	profiles, _ := r.AppArmor()
	for _, p := range profiles {
		if p.Name == s.Product.Account || p.Name == s.Binary {
			return p.Name
		}
	}
	return ""
}

func unique(names []string) []string {
	out := slices.DeleteFunc(slices.Clone(names), func(n string) bool { return n == "" })
	slices.Sort(out)
	return slices.Compact(out)
}
