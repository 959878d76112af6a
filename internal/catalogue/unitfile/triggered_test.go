package unitfile_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/unitfile"
)

// Units that start later, by another unit. .upholds directories are new in systemd 254.
func TestStartedByUnits(t *testing.T) {
	wants := vendor + "multi-user.target.wants/"
	h := image().
		File(vendor+"up.service", service("/bin/a")).Symlink(vendor+"multi-user.target.upholds/up.service", "../up.service").
		File(vendor+"job.service", service("/bin/a")).File(vendor+"job.timer", "[Timer]\nOnBootSec=1\n").Symlink(wants+"job.timer", "../job.timer").
		File(vendor+"other.service", service("/bin/a")+"[Unit]\nWants=more.service\nOnSuccess=next.service\n").File(vendor+"watch.path", "[Path]\nUnit=other.service\nPathExists=/x\n").Symlink(wants+"watch.path", "../watch.path").
		File(vendor+"more.service", service("/bin/a")).File(vendor+"next.service", service("/bin/a")).
		File(vendor+"talk@.service", service("/bin/a")).File(vendor+"talk.socket", "[Socket]\nListenStream=1\nAccept=yes\n").Symlink(wants+"talk.socket", "../talk.socket").
		File(vendor+"both.service", service("/bin/a")).File(vendor+"both.timer", "[Timer]\nOnBootSec=1\n").Symlink(wants+"both.timer", "../both.timer").Symlink(wants+"both.service", "../both.service")
	started, err := unitfile.Started(h)
	if err != nil {
		t.Fatal(err)
	}
	if _, ok := started["talk@.service"]; ok {
		t.Error("the service of a socket may never start")
	}
	for name, want := range map[string]struct {
		by    string
		later bool
	}{
		"up.service": {"multi-user.target", false}, "job.service": {"job.timer", true}, "other.service": {"watch.path", true}, "more.service": {"other.service", true},
		"next.service": {"other.service", true}, "both.service": {"multi-user.target", false},
	} {
		if u, ok := started[name]; !ok || u.StartedBy != want.by || u.Later != want.later {
			t.Errorf("%s: started by %q, later %v", name, u.StartedBy, u.Later)
		}
	}
}

func TestInstanceStartsItsOwnInstances(t *testing.T) {
	h := image().File(vendor+"log@.service", service("/bin/a")+"[Unit]\nRequires=log@%i.socket\n").File(vendor+"log@.socket", "[Socket]\nListenStream=1\n").
		Symlink(vendor+"multi-user.target.wants/log@audit.service", "../log@.service")
	started, err := unitfile.Started(h)
	if err != nil || started["log@audit.socket"].StartedBy != "log@audit.service" {
		t.Errorf("the socket is started by %q, %v", started["log@audit.socket"].StartedBy, err)
	}
}

func TestEnvironment(t *testing.T) {
	h := image().File(vendor+"env.service", "[Service]\nEnvironment=\"A=b c\" B=1\nEnvironmentFile=-/etc/env\nEnvironmentFile=-/etc/none\nExecStart=/bin/a\n").
		File("/etc/env", "# X=1\nC=1\n D = 2\n").
		File("/etc/systemd/system.conf", "[Manager]\nDefaultEnvironment=E=1\n").File("/usr/lib/systemd/system.conf", "[Manager]\nDefaultEnvironment=F=1\n").
		File("/usr/lib/systemd/system.conf.d/a.conf", "[Manager]\nDefaultEnvironment=G=1\n").Symlink("/etc/systemd/system.conf.d/a.conf", "/dev/null").
		File("/etc/systemd/system.conf.d/b.conf", "[Manager]\nDefaultEnvironment=H=1\n")
	u, err := unitfile.Load(h, "env.service")
	if err != nil {
		t.Fatal(err)
	}
	got, err := unitfile.Environment(h, u)
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{
		"A": vendor + "env.service:2", "B": vendor + "env.service:2", "C": "/etc/env:2", "D": "/etc/env:3",
		"E": "/etc/systemd/system.conf:2", "H": "/etc/systemd/system.conf.d/b.conf:2",
	}
	for name := range got {
		if want[name] != got[name] {
			t.Errorf("%s from %s", name, got[name])
		}
	}
	if len(got) != len(want) {
		t.Errorf("%v", got)
	}
}
