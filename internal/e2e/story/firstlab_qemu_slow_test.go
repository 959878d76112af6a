//go:build bake && slow

package story

import "testing"

func TestFirstLabOfVirtualMachines(t *testing.T) {
	m := newcomer(t, t.TempDir())
	m.task.removeAtEnd("try-vms")
	m.follows("init try-vms", "Inst qemu-system-x86 ", "Inst swtpm ", "serves with 1 of 1 nodes")
}

func TestFirstLabOfAnImage(t *testing.T) {
	home := t.TempDir()
	m := newcomer(t, home)
	m.Do(inCheckout(t) + `; export OUTPUT="$HOME/image" VAULT_BINARY="$HOME/bin/vault"`)
	m.Replace("out/image", `"$OUTPUT"`, "--nodes 3", "--nodes 1")
	m.follows("make image")
	t.Cleanup(func() { m.Do("bin/imagebuild lab remove --yes") })
	m.follows("lab up")
	m.task.requireTexts(m.Do("vault operator raft list-peers"), []string{"leader"})
}
