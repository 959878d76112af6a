package leaks

import (
	"bytes"
	"path"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

// place describes files that an image must not have, whatever their content.
type place struct {
	kind     string
	reason   string
	fix      string
	patterns []string           // globs of absolute paths; ** matches any number of directories
	is       func(f *file) bool // further condition; nil for none
	whole    bool               // report the directory instead of each file in it
}

const notInImage = "remove it before the image is made"

// places are checked in this order; the first match is reported.
var places = []place{
	{kind: "ssh-host-key", reason: "an SSH host key, which would be the same on all machines", fix: "rm -f /etc/ssh/ssh_host_*, and generate new ones on the first boot", patterns: []string{"/etc/ssh/ssh_host_*", "/etc/dropbear/*_host_key"}},
	{kind: "machine-id", reason: "a machine id, which must be unique to each machine", fix: "truncate -s 0 /etc/machine-id, and rm -f /var/lib/dbus/machine-id", patterns: []string{"/etc/machine-id", "/var/lib/dbus/machine-id", "/etc/hostid"}, is: namesMachine},
	{kind: "random-seed", reason: "a random seed, which would be the same on all machines", fix: notInImage, patterns: []string{"/var/lib/systemd/random-seed", "/var/lib/urandom/random-seed", "/**/loader/random-seed"}},
	{kind: "host-secret", reason: "the key with which systemd encrypts credentials", fix: notInImage, patterns: []string{"/var/lib/systemd/credential.secret"}},
	{kind: "authorized-keys", reason: "SSH keys that allow login", fix: "remove it, and provide keys to machines at boot", patterns: []string{"/**/.ssh/authorized_keys*", "/etc/ssh/authorized_keys/**", "/etc/ssh/authorized_keys*"}},
	{kind: "shell-history", reason: "a command history", fix: "remove it, and unset HISTFILE in the build", patterns: []string{
		"/**/.*_history", "/**/.*-history", "/**/.history", "/**/.histfile", "/**/.lesshst", "/**/.viminfo", "/**/.wget-hsts", "/**/fish_history", "/**/ConsoleHost_history.txt"}},
	{kind: "netrc", reason: "login passwords", fix: notInImage, patterns: []string{"/**/.netrc", "/**/_netrc"}},
	{kind: "pgpass", reason: "passwords of PostgreSQL", fix: notInImage, patterns: []string{"/**/.pgpass"}},
	{kind: "mysql-credentials", reason: "passwords of MySQL", fix: notInImage, patterns: []string{"/**/.my.cnf", "/**/.mylogin.cnf"}},
	{kind: "docker-config", reason: "credentials of container registries", fix: notInImage, patterns: []string{"/**/.docker/config.json", "/**/.dockercfg", "/**/containers/auth.json"}},
	{kind: "kube-config", reason: "credentials of a Kubernetes cluster", fix: notInImage, patterns: []string{"/**/.kube/config", "/etc/kubernetes/*.conf", "/etc/rancher/k3s/k3s.yaml"}},
	{kind: "vault-token-file", reason: "a token of Vault or OpenBao", fix: "remove it, and revoke the token", patterns: []string{"/**/.vault-token", "/**/.bao-token"}},
	{kind: "cloud-credentials", reason: "credentials of a cloud", fix: "remove it, and give machines a role of their own", patterns: []string{
		"/**/.aws/credentials", "/**/.aws/sso/**", "/**/.aws/cli/cache/**", "/**/.azure/*token*", "/**/.azure/accessTokens.json", "/**/.azure/msal_*", "/**/.azure/service_principal*",
		"/**/gcloud/credentials.db", "/**/gcloud/access_tokens.db", "/**/gcloud/application_default_credentials.json", "/**/gcloud/legacy_credentials/**",
		"/**/.boto", "/**/.s3cfg", "/**/.oci/*.pem", "/**/doctl/config.yaml", "/**/hcloud/cli.toml"}},
	{kind: "git-credentials", reason: "credentials of Git servers", fix: notInImage, patterns: []string{"/**/.git-credentials", "/**/git/credentials", "/**/gh/hosts.yml", "/**/glab-cli/config.yml"}},
	{kind: "terraform-credentials", reason: "credentials of Terraform", fix: notInImage, patterns: []string{"/**/.terraform.d/credentials.tfrc.json", "/**/.terraformrc"}},
	{kind: "terraform-state", reason: "a Terraform state, which has secrets in plain text", fix: notInImage, patterns: []string{"/**/terraform.tfstate", "/**/terraform.tfstate.backup", "/**/*.tfstate"}},
	{kind: "gnupg-key", reason: "private keys of GnuPG", fix: notInImage, patterns: []string{"/**/.gnupg/private-keys-v1.d/*", "/**/.gnupg/secring.gpg"}},
	{kind: "keytab", reason: "keys of Kerberos", fix: notInImage, patterns: []string{"/etc/krb5.keytab", "/**/*.keytab"}},
	{kind: "pkcs12-file", reason: "a key store (PKCS#12)", fix: notInImage, patterns: []string{"/**/*.p12", "/**/*.pfx"}},
	{kind: "dot-env", reason: "an environment file, which usually has passwords", fix: "remove it, and provide the values to machines at boot", patterns: []string{"/**/.env", "/**/.env.*"}, is: notExample},
	{kind: "vault-data", reason: "the data of a Vault or OpenBao server", fix: notInImage, patterns: []string{"/**/raft/raft.db", "/**/vault.db", "/**/raft/snapshots/**"}},
	{kind: "cloud-init-state", reason: "the state of cloud-init with user data of the build machine", fix: "cloud-init clean --logs --seed", patterns: []string{"/var/lib/cloud/**"}, whole: true},
	{kind: "package-cache", reason: "the cache of a package manager", fix: "apt-get clean and rm -rf /var/lib/apt/lists/*, or dnf clean all", patterns: []string{
		"/var/cache/apt/**", "/var/lib/apt/lists/**", "/var/cache/dnf/**", "/var/cache/yum/**", "/var/cache/libdnf5/**", "/var/cache/apk/**", "/var/cache/pacman/**"}, whole: true},
	{kind: "core-file", reason: "a core dump", fix: notInImage, patterns: []string{"/var/lib/systemd/coredump/**", "/var/crash/**", "/**/*"}, is: coreFile},
	{kind: "swap-file", reason: "swap space, which has the content of memory", fix: "swapoff and remove it", patterns: []string{"/**/*"}, is: swapFile},
	{kind: "editor-backup", reason: "a backup or swap file of an editor", fix: notInImage, patterns: []string{"/**/.*.sw[a-p]", "/etc/**/*~", "/root/**/*~", "/home/**/*~"}},
	{kind: "key-store", reason: "a key in binary form", fix: notInImage, patterns: []string{"/**/*"}, is: binaryKey},
	{kind: "log", reason: "a log of the build", fix: "empty it: find /var/log -type f -delete, or truncate", patterns: []string{"/var/log/**"}},
	{kind: "home-content", reason: "a file in a home directory", fix: "remove it, or keep it below /usr/local or /opt", patterns: []string{"/root/**", "/home/**"}, is: notOfTheSkeleton},
}

// placeOf returns the place that matches a non-empty file, nil for none, and the path to report.
func placeOf(f *file) (*place, string) {
	for i := range places {
		p := &places[i]
		for _, pattern := range p.patterns {
			if !doublestar.MatchUnvalidated(pattern, f.path) || p.is != nil && !p.is(f) {
				continue
			}
			if dir, _ := doublestar.SplitPattern(pattern); p.whole {
				return p, dir
			}
			return p, f.path
		}
	}
	return nil, ""
}

// namesMachine reports whether a machine id is set, not empty or "uninitialized".
func namesMachine(f *file) bool {
	text := strings.TrimSpace(string(f.head))
	return text != "" && text != "uninitialized"
}

func notExample(f *file) bool {
	switch path.Ext(f.path) {
	case ".example", ".sample", ".template", ".dist", ".tmpl":
		return false
	}
	return true
}

// coreFile reports whether a file is an ELF core dump, or in a directory for crash reports.
func coreFile(f *file) bool {
	if strings.HasPrefix(f.path, "/var/lib/systemd/coredump/") || strings.HasPrefix(f.path, "/var/crash/") {
		return true
	}
	h := f.head
	if len(h) < 18 || !bytes.HasPrefix(h, []byte("\x7fELF")) {
		return false
	}
	const etCore = 4
	if bigEndian := h[5] == 2; bigEndian {
		return h[16] == 0 && h[17] == etCore
	}
	return h[16] == etCore && h[17] == 0
}

// swapFile looks for the signature of mkswap(8) at the end of the first page, for all page sizes.
func swapFile(f *file) bool {
	for _, page := range []int{4 << 10, 16 << 10, 64 << 10} {
		if len(f.head) >= page && string(f.head[page-10:page]) == "SWAPSPACE2" {
			return true
		}
	}
	return false
}

// notOfTheSkeleton excludes the files that a distribution copies from /etc/skel into every home directory.
func notOfTheSkeleton(f *file) bool {
	switch path.Base(f.path) {
	case ".bashrc", ".profile", ".bash_profile", ".bash_logout", ".cshrc", ".tcshrc", ".zshrc":
		return false
	}
	return true
}

// binaryKey reports whether a file is a key or a key store in a binary format.
func binaryKey(f *file) bool { return secrets.KeyFile(f.head) != "" }
