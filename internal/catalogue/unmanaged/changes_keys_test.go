package unmanaged_test

import (
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

const keysCheck = "unseal-keys-absent"

var (
	storedKey    = strings.Repeat("aB3", 14) + "c="
	openBaoToken = "BAO_TOKEN=s." + strings.Repeat("aB3", 8)
)

func keysIn(file string) func(*machine) { return withFile(file, "\nUnseal Key 1: "+storedKey) }

func homeOn(types ...string) func(*machine) {
	mounts := []host.Mount{{Point: "/"}}
	for _, kind := range types {
		mounts = append(mounts, host.Mount{Point: "/home", FSType: kind})
	}
	return both(keysIn("/home/admin/notes"), func(m *machine) { m.SetMounts(mounts...) })
}

var keyChanges = []change{
	{keysCheck, "beside the data", keysIn("/opt/vault/data/init"), control.Fail, "init: got an unseal key or a recovery key in line 2"},
	{keysCheck, "anywhere", keysIn("/data/a/b/c/d/e/.f"), control.Fail, "only copy"},
	{keysCheck, "in a package's manual", keysIn("/usr/share/doc/vault/README"), control.Pass, ""},
	{keysCheck, "on another machine", homeOn("autofs", "nfs4"), control.Pass, ""},
	{keysCheck, "on a disk that is mounted on demand", homeOn("autofs", "ext4"), control.Fail, "notes"},
	{keysCheck, "named after a token", keysIn("/tmp/hvs." + strings.Repeat("aB3", 8)), control.Fail, "/tmp/hvs.[redacted]"},
	{keysCheck, "any token", withFile("/srv/backup.sh", openBaoToken), control.Unknown, "may be a root token"},
	{keysCheck, "the token of a seal", withEnvironmentFile(openBaoToken), control.Pass, ""},
	{keysCheck, "the key of a static seal", both(withFile("/etc/unseal.key", storedKey),
		configured("ui = true", `seal "static" { current_key = "file:///etc/unseal.key" }`)), control.Pass, ""},
	{keysCheck, "denied", deniedFile("/home/admin"), control.Unknown, "permission denied"},
}
