package unmanaged_test

import (
	"context"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/unmanaged"
)

// inContainer moves the server into a container: its root is an overlay that the runtime keeps mounted on the host, the configuration and the data are
// directories of the host, and the logs are in memory.
func inContainer(group, merged string) func(*machine) {
	return func(m *machine) {
		m.File("/proc/1/mountinfo", "29 1 254:1 / / rw,relatime shared:1 - ext4 /dev/vda1 rw\n"+
			"30 29 254:16 / /srv rw,relatime shared:2 - xfs /dev/vdb rw\n"+
			"99 29 0:52 / "+merged+" rw,relatime shared:60 - overlay overlay rw,lowerdir=/l,upperdir=/u,workdir=/w\n")
		m.File("/proc/700/mountinfo", "600 500 0:52 / / rw,relatime master:60 - overlay overlay rw,lowerdir=/l,upperdir=/u,workdir=/w\n"+
			"601 600 0:70 / /proc rw,nosuid - proc proc rw\n"+
			"620 600 254:1 /etc/vault\\040prod /vault/config ro,relatime master:1 - ext4 /dev/vda1 rw\n"+
			"621 600 254:16 /vault /vault/file rw,relatime master:2 - xfs /dev/vdb rw\n"+
			"622 600 0:71 / /vault/logs rw,relatime - tmpfs tmpfs rw\n")
		m.File("/etc/vault prod/vault.hcl", strings.ReplaceAll(hardenedConfig, "/opt/vault/data", "/vault/file")).Directory("/srv/vault", 0o700).
			File(merged+"/bin/vault", "").File(merged+"/opt/vault/tls/tls.key", "").Chmod(merged+"/opt/vault/tls/tls.key", 0o600)
		m.SetExecutable(pid, host.Executable{Path: "/bin/vault"}, "")
		m.process.Arguments = []string{"vault", "server", "-config=/vault/config"}
		m.process.ControlGroup, m.process.NoNewPrivs, m.process.Seccomp = group, true, 2
		m.unit = nil
	}
}

func TestContainers(t *testing.T) {
	const files = ` /etc/vault prod raft /srv/vault`
	for _, c := range []struct{ group, merged, want string }{
		{"/system.slice/docker-0a1b.scope", "/var/lib/docker/overlay2/0a1b/merged", `vault runs "" "docker"` + files},
		{"/docker/0a1b", "/run/containerd/io.containerd.runtime.v2.task/moby/0a1b/rootfs", `vault runs "" "docker"` + files},
		{"/machine.slice/libpod-0a1b.scope/container", "/var/lib/containers/storage/overlay/0a1b/merged", `vault runs "" "podman"` + files},
		{"/system.slice/vault.service/libpod-payload-0a1b", "/var/lib/containers/storage/overlay/0a1b/merged", `vault runs "vault.service" "podman"` + files},
		{"/kubepods.slice/kubepods-pod1.slice/cri-containerd-0a1b.scope", "/run/containerd/io.containerd.runtime.v2.task/k8s.io/0a1b/rootfs", `vault runs "" "kubernetes"` + files},
		// With --cgroups=disabled the container stays in the group of the shell.
		{"/user.slice/user-0.slice/session-1.scope", "/var/lib/containers/storage/overlay/0a1b/merged", `vault runs "" "podman"` + files},
	} {
		m := hardened()
		inContainer(c.group, c.merged)(m)
		if strings.Contains(c.want, "podman") {
			m.File(c.merged+"/run/.containerenv", "")
		}
		h := m.host(t)
		found := unmanaged.Find(context.Background(), h)
		if len(found.Servers) != 1 || describe(found.Servers[0]) != c.want {
			t.Errorf("%s: %v, want %s", c.group, found, c.want)
			continue
		}
		if got := found.Servers[0].OnHost("/vault/logs/audit.log"); got != "/proc/700/root/vault/logs/audit.log" {
			t.Errorf("%s: the file in memory is %s", c.group, got)
		}
		for id, want := range map[string]control.Outcome{
			"tenancy-units-known": control.Fail, "vault-privileges-confined": control.Pass, "vault-config-immutable": control.Pass, "storage-closed": control.Pass, "secret-files-closed": control.Pass,
		} {
			if all := verify(t, controls(t)[id], h); control.Worst(all) != want {
				t.Errorf("%s: %s is not %s:\n%s", c.group, id, want, text(all))
			}
		}
		// On the host the container's account has another name, or none.
		m.Chown("/etc/vault prod/vault.hcl", 998, 0).Chmod("/etc/vault prod/vault.hcl", 0o600)
		if all := verify(t, controls(t)["vault-config-immutable"], h); !strings.Contains(text(all), "chgrp 998 ") {
			t.Errorf("%s: no fix with the number of the group:\n%s", c.group, text(all))
		}
	}
}
