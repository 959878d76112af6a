package unitfile_test

import (
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/unitfile"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

// showUnits has this machine's systemd load the units of a tree, in a mount namespace of its own, and prints what it has loaded and would
// start. systemd refuses to do so as root.
const showUnits = `set -e
mount --bind "$1/usr/lib/systemd/system" /usr/lib/systemd/system
mount --bind "$1/etc/systemd/system" /etc/systemd/system
mount --bind "$1/opt" /opt
for d in /etc/systemd/system-generators /usr/lib/systemd/system-generators /run; do mkdir -p $d; mount -t tmpfs tmpfs $d; done
mkdir -p /run/user/65534
chown 65534 /run/user/65534
exec setpriv --reuid=65534 --regid=65534 --clear-groups env -i PATH=/usr/bin XDG_RUNTIME_DIR=/run/user/65534 SYSTEMD_PAGER=cat \
	/lib/systemd/systemd --test --system --unit=multi-user.target`

var (
	shownUnit = regexp.MustCompile(`^\t-> Unit (\S+):$`)
	shownJob  = regexp.MustCompile(`^\t\tAction: (\S+) -> start$`)
	shownFact = regexp.MustCompile(`^\t\t(Unit Load State|Fragment Path|DropIn Path): (\S+)$`)
)

// systemd is the judge of what a unit's files mean.
func TestSystemdLoadsTheSame(t *testing.T) {
	tree := t.TempDir()
	checktest.WriteTree(t, tree, image())
	if out, err := exec.Command("chmod", "-R", "a+rX", tree, tree+"/..").CombinedOutput(); err != nil {
		t.Fatal(err, string(out))
	}
	out, err := nstest.Command(t.Context(), nstest.Mount, "bash", "-c", showUnits, "-", tree).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	loaded := map[string]map[string][]string{}
	var jobs []string
	unit := ""
	for line := range strings.Lines(string(out)) {
		line = strings.TrimRight(line, "\n")
		if m := shownUnit.FindStringSubmatch(line); m != nil {
			unit = m[1]
			loaded[unit] = map[string][]string{}
		} else if m := shownFact.FindStringSubmatch(line); m != nil {
			path := strings.Replace(m[2], "/lib/systemd", "/usr/lib/systemd", 1)
			loaded[unit][m[1]] = append(loaded[unit][m[1]], strings.Replace(path, "/usr/usr/", "/usr/", 1))
		} else if m := shownJob.FindStringSubmatch(line); m != nil {
			jobs = append(jobs, m[1])
		}
	}
	for _, name := range []string{"replaced.service", "masked.service", "absent.service", "a-b-c.service", "real.service", "t@one.service", "linked.service"} {
		u, err := unitfile.Load(image(), name)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		want := loaded[name]
		if want == nil {
			t.Errorf("systemd has not loaded %s:\n%s", name, out)
			continue
		}
		got := fmt.Sprint([]string{string(u.State)}, u.DropIns)
		if u.State == unitfile.Masked {
			want["DropIn Path"] = nil // which has no meaning then
		}
		if w := fmt.Sprint(want["Unit Load State"], want["DropIn Path"]); got != w {
			t.Errorf("%s: got %s, systemd has %s", name, got, w)
		}
		if fragment := want["Fragment Path"]; u.State == unitfile.Loaded && !slices.Equal(fragment, []string{u.Fragment}) {
			t.Errorf("%s: got %s, systemd has %s", name, u.Fragment, fragment)
		}
	}
	started, err := unitfile.Started(image())
	if err != nil {
		t.Fatal(err)
	}
	for name := range started {
		if !slices.Contains(jobs, name) {
			t.Errorf("systemd does not start %s, but %v", name, jobs)
		}
	}
	for _, name := range jobs {
		if _, ok := started[name]; !ok && strings.HasSuffix(name, ".service") {
			t.Errorf("systemd starts %s too", name)
		}
	}
}
