package adopt

import (
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/nstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

// memberHosts are the addresses of old members in a test's own network namespace.
var memberHosts = []string{"10.1.2.1", "10.1.2.2"}

func addMemberHosts(t *testing.T) {
	for _, host := range memberHosts {
		must.NoError(t, exec.Command("ip", "address", "add", host+"/32", "dev", "lo").Run())
	}
}

func TestMemberThatNoNodeCouldReachIsABlocker(t *testing.T) {
	const api, cluster, listener = "10.0.0.8:8200", "10.0.0.8:8201", `address = "0.0.0.0:8200"`
	files := func(api, cluster, listener string) *Files {
		return mustRead(t, writeFile(t, t.TempDir(), "vault.hcl", fmt.Sprintf(`api_addr = "https://%s"
			cluster_addr = "https://%s"
			storage "raft" { path = "/data" }
			listener "tcp" { %s }`, api, cluster, listener)))
	}
	type example struct{ api, cluster, listener, want string }
	examples := []example{
		{api, cluster, listener, ""},
		{api, "[fd00::8]:8201", `address = ":8200"`, ""},
		{api, "localhost.example.net:8201", `address = "[::]:8200"`, ""},
		{api, cluster, listener + ` cluster_address = "127.0.0.1:8201"`, "listener.tcp.cluster_address"},
		{api, cluster, `address = "localhost:8200"`, "listener.tcp.address listener.tcp.cluster_address"},
		{api, cluster, `address = "[::1]:8200" cluster_address = ":8201"`, "listener.tcp.address"},
		{"10.0.0.8:443", cluster, `address = "127.0.0.1:8200" cluster_address = ":8201"`, ""}, // behind a proxy
		{"10.0.0.8:443", cluster, `address = "127.0.0.1:8200"`, "listener.tcp.cluster_address"},
	}
	for host := range strings.FieldsSeq("127.0.0.1 127.0.1.1 LocalHost [::1] [::ffff:127.0.0.1] 0.0.0.0 [::] 169.254.3.4 [fe80::1%25eth0]") {
		examples = append(examples, example{api, host + ":8201", listener, "cluster_addr"}, example{host + ":8200", cluster, listener, "api_addr"})
	}
	for _, c := range examples {
		member := files(c.api, c.cluster, c.listener)
		if got := subjects(mustPlan(t, Input{Files: member}), Blocker); got != c.want {
			t.Errorf("%+v: the blockers are %q", c, got)
		}
		asStandby := Input{Files: files(api, cluster, listener), Others: []*Files{member}}
		if got := subjects(mustPlan(t, asStandby), Blocker); got != c.want {
			t.Errorf("%+v as another member: the blockers are %q", c, got)
		}
	}
}

func TestRemedyMovesAMemberOffLoopback(t *testing.T) {
	for _, variable := range serversAtHand() {
		t.Run(variable, func(t *testing.T) {
			t.Parallel()
			servertest.Binary(t, variable)
			if nstest.Inside(t) {
				moveOffLoopback(t, newSite(t, variable))
			}
		})
	}
}

func moveOffLoopback(t *testing.T, s *site) {
	addMemberHosts(t)
	s.write("plugins/.keep", "")
	start := func(host, clusterHost string) (stop func()) {
		text := fmt.Sprintf(handBuilt, host, 8200, 8201, s.dir)
		text = strings.NewReplacer(host+":8201", clusterHost+":8201", "multiplier = 2", "multiplier = 1").Replace(text)
		s.write(host+"/.keep", "")
		stop = s.start(servertest.CommandLine(s.program, s.write(host+".hcl", text))...)
		s.unseal(httpsURL(host, "8200"))
		return stop
	}
	host := memberHosts[0]
	blocker := func() *Finding {
		return find(s.plan(httpsURL(host, "8200"), s.token, Input{}), Blocker, "cluster_addr")
	}

	stop := start(host, "127.0.0.1")
	if f := blocker(); f == nil || !strings.Contains(f.Problem, "127.0.0.1:8201") {
		t.Fatalf("on loopback, the blocker is %+v", f)
	}
	stop()

	stop = start(host, host)
	remaining := blocker()
	if remaining == nil {
		t.Fatal("a new cluster_addr ends the blocker, although Raft keeps the old address")
	}
	stop()

	peers := regexp.MustCompile(`\[\{.*\}\]`).FindString(remaining.Remedy)
	s.write(host+"/raft/peers.json", strings.ReplaceAll(peers, "ADDRESS", host))
	start(host, host)
	if f := blocker(); f != nil {
		t.Errorf("after the remedy: %+v", f)
	}
	start(memberHosts[1], memberHosts[1]) // It serves the first member's token only after it has joined.
}
