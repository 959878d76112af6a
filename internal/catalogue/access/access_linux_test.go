package access_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/access"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// TestAnswersAgreeWithTheKernel makes trees with random groups, modes and ACLs. For each, an account tries to read the
// file behind a link and to change what the link leads to.
func TestAnswersAgreeWithTheKernel(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	const trees, uid = 120, 5001
	root := t.TempDir()
	random := rand.New(rand.NewPCG(1, 2))
	script := `chmod 755 . ..; mkdir etc
		echo alex:x:5001:5001::/:/bin/sh >etc/passwd
		printf '%s\n' alex:x:5001: team:x:5002:alex others:x:5003: >etc/group
	`
	for i := range trees {
		script += fmt.Sprintf("mkdir -p %d/live %[1]d/archive/site; : >%[1]d/archive/site/key; ln -s ../archive/site/key %[1]d/live/key\n", i)
		for _, name := range []string{"live", "archive", "archive/site", "archive/site/key"} {
			mode := random.IntN(0o100) | 0o700 | random.IntN(2)<<9
			if random.IntN(3) > 0 {
				mode = mode&^0o022 | 0o011 // Most ways are open, and few can be changed.
			}
			script += fmt.Sprintf("chgrp %d %d/%s; chmod %o %[2]d/%[3]s\n", 5001+random.IntN(3), i, name, mode)
			if entry := []string{"u:5001", "g:5002", "g:5003", "", "", ""}[random.IntN(6)]; entry != "" {
				script += fmt.Sprintf("setfacl %s -m %s:%d %d/%s\n", []string{"", "-n"}[random.IntN(2)], entry, random.IntN(8), i, name)
			}
		}
	}
	run := func(script string, as *syscall.Credential) string {
		cmd := exec.Command("sh", "-eu")
		cmd.Dir, cmd.Stdin, cmd.SysProcAttr = root, strings.NewReader(script), &syscall.SysProcAttr{Credential: as}
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return string(out)
	}
	run(script, nil)
	h, err := host.Tree(root)
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	accounts, err := access.ReadAccounts(h)
	if err != nil {
		t.Fatal(err)
	}
	alex, _ := accounts.ByName("alex")
	var answers []string
	for i := range trees {
		p, err := access.Resolve(h, filepath.Join("/", fmt.Sprint(i), "live/key"))
		if err != nil {
			t.Fatal(err)
		}
		readers, writers := accounts.Who(p, alex)
		isAlex := func(g access.Grant) bool { return g.Account.UID == uid }
		answers = append(answers, fmt.Sprint(slices.ContainsFunc(readers, isAlex), slices.ContainsFunc(writers, isAlex)))
	}
	kernel := strings.Split(run(fmt.Sprintf(`for i in $(seq 0 %d); do
		reads=false changes=false
		if true <$i/archive/site/key; then reads=true; fi
		if true >>$i/archive/site/key || mv $i/archive/site/key $i/archive/site/old || mv $i/archive/site $i/archive/old ||
			mv $i/live/key $i/live/old; then changes=true; fi
		echo $reads $changes
	done`, trees-1), &syscall.Credential{Uid: uid, Gid: uid, Groups: []uint32{5002}}), "\n")
	kinds := map[string]bool{}
	for i, answer := range answers {
		if kinds[answer] = true; answer != kernel[i] {
			t.Errorf("tree %d: reads and changes are %s, but the kernel says %s\n%s", i, answer, kernel[i], run(fmt.Sprint("getfacl -R ", i), nil))
		}
	}
	if len(kinds) != 4 {
		t.Errorf("the trees give only the answers %v", kinds)
	}
}
