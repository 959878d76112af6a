//go:build slow

package autoscaling_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/testkit/awsaccount"
	"github.com/strongroom/strongroom/internal/testkit/awsaccount/autoscaling"
	"github.com/strongroom/strongroom/internal/testkit/eventually"
	"github.com/strongroom/strongroom/internal/testkit/must"
	"github.com/strongroom/strongroom/internal/testkit/terraform"
	"github.com/strongroom/strongroom/internal/testkit/workstation"
)

func TestMain(m *testing.M) { workstation.Main(m) }

const (
	cluster = workstation.Cluster
	address = "https://" + workstation.Hostname + ":8200"

	up     = "imagebuild up " + cluster + " --yes"
	status = "imagebuild status " + cluster
	whole  = "3 of 3 voters serve"

	// patience is for whatever the group and the nodes do by themselves, on a machine that may be very busy.
	patience = 8 * time.Minute
)

// site is an account, and the computer of the cluster's only admin and key holder.
type site struct {
	*awsaccount.Account
	t         *testing.T
	alice     workstation.Computer
	terraform *terraform.Workspace // for a root of the test's own, beside the directory modules
}

// newSite returns nil in the run of the test that only starts the isolated run. A call that a node's role does not allow
// fails the test.
func newSite(t *testing.T) *site {
	account := awsaccount.Start(t)
	if account == nil {
		return nil
	}
	s := &site{Account: account, t: t, terraform: terraform.New(t, terraform.Terraform, "root", "aws", "time")}
	s.terraform.Env = append(s.terraform.Env, s.Env...)
	s.alice = workstation.New(t, s.Programs, s.terraform.EnvForCaller())
	t.Cleanup(func() {
		if refused := s.RefusedCalls(); len(refused) > 0 {
			t.Errorf("IAM has refused %d calls of the nodes, first %s", len(refused), refused[0])
		}
	})
	return s
}

// describe writes the cluster's directory. The edits are pairs of a pattern in main.tf and its replacement.
func (s *site) describe(edits ...string) {
	s.t.Helper()
	s.alice.Init("--threshold 1 --account " + awsaccount.ID + " --network " + awsaccount.Network + " --subnet " + strings.Join(s.SubnetIDs(), " --subnet "))
	for edit := range slices.Chunk(edits, 2) {
		s.alice.Edit("main.tf", edit[0], edit[1])
	}
}

var balancerName = regexp.MustCompile(`[\w.-]+\.elb\.[\w.-]*amazonaws\.com`)

// start describes and starts the cluster, and points its name at the load balancer that up prints.
func (s *site) start(edits ...string) {
	s.t.Helper()
	s.describe(edits...)
	printed := s.alice.Expect(0, up)
	s.Alias(workstation.Hostname, balancerName.FindString(printed))
	s.alice.Commit()
	s.alice.Expect(0, status, whole)
}

func (s *site) ca() []byte { return must.Get(os.ReadFile(s.alice.Path(clusterdir.ClusterCA))) }

// token logs the admin in.
func (s *site) token() string {
	s.t.Helper()
	login := s.alice.Command(`printed=$(imagebuild login ` + cluster + `); eval "$printed"; printf %s "$VAULT_TOKEN"`)
	login.Stderr = s.t.Output()
	token, err := login.Output()
	must.NoError(s.t, err)
	return string(token)
}

// aws runs AWS's command line, and returns what it prints.
func (s *site) aws(arguments string) string {
	s.t.Helper()
	return strings.TrimSpace(s.alice.Expect(0, "aws --output text "+arguments))
}

// active returns the instance of the active node.
func (s *site) active() *awsaccount.Instance {
	s.t.Helper()
	_, printed := s.alice.Try(status)
	row := regexp.MustCompile(`(?m)^(i-\w+) +\S+ +active `).FindStringSubmatch(printed)
	if row == nil {
		s.t.Fatal("no node is active")
	}
	return s.Instance(row[1])
}

// awaitMember waits until the group has an instance in a lifecycle state.
func (s *site) awaitMember(i *awsaccount.Instance, state string) {
	s.t.Helper()
	eventually.True(s.t, i.ID+" is "+state, patience, func() bool {
		return slices.ContainsFunc(s.Groups.Members(cluster), func(m autoscaling.Member) bool { return m.ID == i.ID && m.State == state })
	})
}

// awaitInService waits until the group has three instances in service, and no others with a disk but the given ones.
func (s *site) awaitInService(others ...*awsaccount.Instance) {
	s.t.Helper()
	eventually.Succeeds(s.t, "three instances are in service", patience, func() error {
		members := slices.DeleteFunc(s.Groups.Members(cluster), func(m autoscaling.Member) bool {
			i := s.Instance(m.ID) // It is nil while the group creates it.
			return i != nil && (slices.Contains(others, i) || !i.HasDisk())
		})
		if len(members) != 3 || slices.ContainsFunc(members, func(m autoscaling.Member) bool { return m.State != "InService" }) {
			return fmt.Errorf("the group has %v", members)
		}
		return nil
	})
}

func (s *site) awaitTermination(instances ...*awsaccount.Instance) {
	s.t.Helper()
	for _, i := range instances {
		eventually.True(s.t, i.ID+" is terminated", patience, func() bool { return i.State() == awsaccount.Terminated })
	}
}

// startWriter waits until the load balancer has a target, as the first application would have to.
func (s *site) startWriter() *writer {
	s.t.Helper()
	token := s.token()
	client := newClient(s.t, api.TLSConfig{CACertBytes: s.ca()}, token)
	eventually.Succeeds(s.t, "the load balancer has a target", patience, func() error {
		_, err := client.Auth().Token().LookupSelfWithContext(s.t.Context())
		return err
	})
	return startWriter(s.t, s.ca(), token)
}
