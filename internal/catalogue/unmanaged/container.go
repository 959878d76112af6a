package unmanaged

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// fileMapper maps paths in a container to paths on the host. The zero value maps each path to itself.
type fileMapper []mapping

type mapping struct{ inside, outside string }

// containerFiles reads which directories of the host a process sees where: each mount of the container shows a directory of a file system that the host has
// mounted too. The root of a container is one, since the runtimes keep it mounted. ownRoot reports whether the process has another root than the host.
func containerFiles(h host.Host, pid int) (out fileMapper, ownRoot bool) {
	inside, err := h.ReadFile(fmt.Sprintf("/proc/%d/mountinfo", pid))
	if err != nil {
		return nil, false
	}
	outside, err := h.ReadFile("/proc/1/mountinfo")
	if err != nil {
		return nil, false
	}
	hosts, mounts := parseMounts(string(outside)), parseMounts(string(inside))
	for _, m := range mounts {
		ownRoot = ownRoot || m.point == "/" && !slices.Contains(hosts, m)
		found := mapping{m.point, fmt.Sprintf("/proc/%d/root%s", pid, m.point)} // which hostcheck cannot read
		for _, o := range hosts {
			if rest, ok := below(m.root, o.root); ok && o.device == m.device {
				found.outside = path.Join(o.point, rest)
				break
			}
		}
		out = append(out, found)
	}
	slices.Reverse(out)                                                                         // a later mount hides an earlier one
	slices.SortStableFunc(out, func(a, b mapping) int { return len(b.inside) - len(a.inside) }) // the deepest one counts
	return out, ownRoot
}

// runtimeOf names the runtime of a container by the file that it leaves there.
func runtimeOf(h host.Host, files fileMapper) string {
	for _, marker := range []struct{ file, runtime string }{{"/run/.containerenv", "podman"}, {"/.dockerenv", "docker"}} {
		if _, err := h.Stat(files.onHost(marker.file)); err == nil {
			return marker.runtime
		}
	}
	return ""
}

func (m fileMapper) onHost(p string) string {
	for _, one := range m {
		if rest, ok := below(p, one.inside); ok {
			return path.Join(one.outside, rest)
		}
	}
	return p
}

// below returns the rest of a path below a directory.
func below(p, dir string) (string, bool) {
	if dir == "/" || p == dir {
		return strings.TrimPrefix(p, dir), true
	}
	return strings.CutPrefix(p, dir+"/")
}

type mountInfo struct{ device, root, point string }

// parseMounts reads /proc/PID/mountinfo: "36 35 98:0 /root /point options - type source super-options".
func parseMounts(text string) []mountInfo {
	var out []mountInfo
	for line := range strings.Lines(text) {
		if f := strings.Fields(line); len(f) > 5 {
			out = append(out, mountInfo{device: f[2], root: unescape.Replace(f[3]), point: unescape.Replace(f[4])})
		}
	}
	return out
}

// unescape undoes the kernel's octal escapes.
var unescape = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// kubernetesPrograms make a host a node of Kubernetes.
var kubernetesPrograms = []string{"kubelet", "kube-proxy", "k3s-server", "k3s-agent"}

// inPod reports whether Kubernetes runs the server.
func (s *Server) inPod() bool { return s.Container == "kubernetes" }

// adviseOnPod turns the fixes for a pod's files into comments.
func adviseOnPod(found []control.Observation) {
	const reason = "Kubernetes sets up the pod's files at each start, so give its specification or its volumes the effect of this:"
	for i, o := range found {
		if o.Fix != "" {
			found[i].Fix = strings.Join(unsure(reason, o.Fix), "\n")
		}
	}
}
