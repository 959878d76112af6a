package host_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/packed"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
)

const (
	packedProgram  = "/usr/bin/vault"
	packedRootHash = "0123abcd"
)

// packedNode is a real squashfs with real mounts. Only /proc and /sys are written by the test, which thus needs no
// device mapper.
type packedNode struct {
	t    *testing.T
	root string
}

func (n *packedNode) run(argv ...string) {
	if out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
		n.t.Fatalf("%q: %v: %s", argv, err, out)
	}
}

func (n *packedNode) write(path, content string) string {
	must.NoError(n.t, os.MkdirAll(filepath.Dir(path), 0o755))
	must.NoError(n.t, os.WriteFile(path, []byte(content), 0o755))
	return path
}

func (n *packedNode) mount(point string, arguments ...string) string {
	n.run(append(append([]string{"mount"}, arguments...), point)...)
	n.t.Cleanup(func() { _ = unix.Unmount(point, unix.MNT_DETACH) })
	return point
}

func listOf(program string) string {
	sums := map[string]string{packedProgram: fmt.Sprintf("%x", sha256.Sum256([]byte(program)))}
	return string(must.Get(packed.Format.Encode(packed.Programs{SHA256: sums}, nil)))
}

// tree lists the digest of "baked", whatever its program contains.
func (n *packedNode) tree(program string) string {
	tree := n.t.TempDir()
	for name, content := range map[string]string{
		packedProgram: program, packed.Path: listOf("baked"), "/opt/vault": "other", "/proc/.keep": "", "/sys/.keep": "",
	} {
		n.write(tree+name, content)
	}
	return tree
}

func (n *packedNode) pack(program string) string {
	image := filepath.Join(n.t.TempDir(), "root.squashfs")
	n.run("mksquashfs", n.tree(program), image, "-quiet", "-processors", "1")
	return n.mount(n.t.TempDir(), "-o", "loop,ro", image)
}

func (n *packedNode) boot(root string) {
	n.root = root
	n.mount(root+"/proc", "-t", "tmpfs", "none")
	n.mount(root+"/sys", "-t", "tmpfs", "none")
	n.write(root+"/proc/cmdline", "roothash="+packedRootHash+"\n")
	n.mark(root)
}

// mark makes the device of a directory look like the marked dm-verity device, and returns the file with its UUID.
func (n *packedNode) mark(directory string) string {
	var st unix.Stat_t
	must.NoError(n.t, unix.Stat(directory, &st))
	path := fmt.Sprintf("%s/sys/dev/block/%d:%d/dm/uuid", n.root, unix.Major(st.Dev), unix.Minor(st.Dev))
	return n.write(path, fmt.Sprintf("CRYPT-VERITY-%x-root\n", packed.VerityUUID(packedRootHash)))
}

func (n *packedNode) cover(name, source string) { n.mount(n.root+name, "--bind", source) }

func TestOnlyAProgramOnTheVerifiedRootIsNotRead(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	for name, c := range map[string]struct {
		packed string
		change func(*packedNode)
		proven bool
	}{
		"unchanged":                    {"baked", func(*packedNode) {}, true},
		"mounted over itself":          {"baked", func(n *packedNode) { n.cover(packedProgram, n.root+packedProgram) }, true},
		"a file from outside":          {"baked", func(n *packedNode) { n.cover(packedProgram, n.tree("other")+packedProgram) }, false},
		"a file of the same root":      {"baked", func(n *packedNode) { n.cover(packedProgram, n.root+"/opt/vault") }, false},
		"a directory of the same root": {"baked", func(n *packedNode) { n.cover("/usr/bin", n.root+"/opt") }, false},
		"an overlay": {"baked", func(n *packedNode) {
			n.mount(n.root+"/usr", "-t", "overlay", "-o", "lowerdir="+n.pack("other")+"/usr:"+n.root+"/usr", "none")
		}, false},
		"the same inode of another verity device": {"baked", func(n *packedNode) {
			other := n.pack("other")
			n.mark(other)
			n.cover(packedProgram, other+packedProgram)
		}, false},
		"another list": {"baked", func(n *packedNode) {
			n.cover(packed.Path, n.write(n.t.TempDir()+"/list", listOf("other")))
		}, false},
		"no verity":                       {"other", func(n *packedNode) { must.NoError(n.t, os.Remove(n.mark(n.root))) }, false},
		"a root that no bake has marked":  {"other", func(n *packedNode) { n.write(n.mark(n.root), "CRYPT-VERITY-0123-root\n") }, false},
		"packed again with the same UUID": {"other", func(n *packedNode) { n.write(n.root+"/proc/cmdline", "roothash=4567") }, false},
		"corruption is ignored": {"other", func(n *packedNode) {
			n.write(n.root+"/proc/cmdline", "roothash="+packedRootHash+" systemd.verity_root_options=ignore-corruption")
		}, false},
		"an unpacked root": {"baked", func(n *packedNode) { n.boot(n.tree("other")) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			n := &packedNode{t: t}
			n.boot(n.pack(c.packed))
			c.change(n)
			want := fmt.Sprintf("%x", sha256.Sum256(must.Get(os.ReadFile(n.root+packedProgram))))
			h := must.Get(host.Live(host.LiveOptions{Root: n.root}))
			defer h.Close()
			before := host.BytesHashed()
			got := must.Get(h.Digest(packedProgram))
			read := host.BytesHashed() - before
			if got != want || (read == 0) != c.proven {
				t.Errorf("got the digest %s after reading %d bytes; the file has %s", got, read, want)
			}
		})
	}
}

// A process can have a mount over its program that hostcheck does not see.
func TestDigestOfAProcessIsThatOfItsOwnFile(t *testing.T) {
	if !nstest.Inside(t) {
		return
	}
	n := &packedNode{t: t}
	n.boot(n.pack("baked"))
	must.NoError(t, os.Mkdir(n.root+"/proc/7", 0o755))
	must.NoError(t, os.Symlink(packedProgram, n.root+"/proc/7/exe"))
	h := must.Get(host.Live(host.LiveOptions{Root: n.root}))
	defer h.Close()
	for content, directory := range map[string]string{"baked": "/usr/bin", "other": "/opt"} {
		must.NoError(t, unix.Mount(n.root+directory, "/usr/bin", "", unix.MS_BIND, ""))
		before := host.BytesHashed()
		got, err := h.ExecutableDigest(7)
		must.NoError(t, unix.Unmount("/usr/bin", unix.MNT_DETACH))
		wasRead := host.BytesHashed() > before
		if got != fmt.Sprintf("%x", sha256.Sum256([]byte(content))) || wasRead != (content == "other") {
			t.Errorf("%s: digest %s, read: %v, error %v", content, got, wasRead, err)
		}
	}
}
