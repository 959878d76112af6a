//go:build bake && slow

package story

import "testing"

// TestFirstLabOfVirtualMachines adds a bucket, because only a virtual machine enforces the AppArmor profiles of the audit log's
// upload and of the operator's download.
func TestFirstLabOfVirtualMachines(t *testing.T) {
	c := newCompanyWithStore(t)
	u := install(t, t.TempDir())
	bucket := offerBucket(u, c)
	m := newcomer(u)
	m.Replace("init try-vms", "init try "+bucket, "try-vms", "try")
	u.removeAtEnd("try")
	m.follows("init try-vms", "Inst qemu-system-x86 ", "Inst swtpm ", "serves with 1 of 1 nodes", "Test its restore")
	u.storeFirstSecret()
	u.upgrade()

	l := auditedLab{user: u, writer: startWriter(u, "try")}
	l.awaitUpload(c)
	l.types("imagebuild snapshot fetch try")
	l.types(`if grep -aF 'apparmor="DENIED"' try/lab.state/*/console.log; then false; fi`)
	l.destroy()
	l.types("rm -rf try/backups")
	l.writer.requireInLog(l.user, mark{})
}

func TestFirstLabOfAnImage(t *testing.T) {
	m := newcomer(install(t, t.TempDir()))
	m.Do(inCheckout(t) + `; export OUTPUT="$HOME/image" VAULT_BINARY="$HOME/bin/vault"`)
	m.Replace("out/image", `"$OUTPUT"`, "--nodes 3", "--nodes 1")
	m.follows("make image")
	t.Cleanup(func() { m.Do("bin/imagebuild lab remove --yes") })
	m.follows("lab up")
	m.task.requireTexts(m.Do("vault operator raft list-peers"), []string{"leader"})
}
