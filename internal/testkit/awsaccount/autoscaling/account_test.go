package autoscaling_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/awsaccount/autoscaling"
	"github.com/strongroom/strongroom/internal/testkit/awsaccount/query"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const (
	drainingTime = 300 * time.Second

	retains     = "InstanceLifecyclePolicy.RetentionTriggers.TerminateHookAbandon=retain"
	launchFirst = "InstanceMaintenancePolicy.MinHealthyPercentage=100&InstanceMaintenancePolicy.MaxHealthyPercentage=110"
	launchHook  = "LifecycleHookName=launch&LifecycleTransition=autoscaling:EC2_INSTANCE_LAUNCHING&HeartbeatTimeout=600"
	retireHook  = "LifecycleHookName=retire&LifecycleTransition=autoscaling:EC2_INSTANCE_TERMINATING&HeartbeatTimeout=300"
)

// account is the surroundings of the group "vault": moto, EC2 and one target group.
type account struct {
	*autoscaling.Service
	t *testing.T

	mu       sync.Mutex
	settings url.Values
	states   map[string]string
	targets  map[string]string
	lostZone string
}

// run gives a test a group of three in service, with further settings.
func run(t *testing.T, settings string, test func(*testing.T, *account)) {
	synctest.Test(t, func(t *testing.T) {
		a := &account{t: t, settings: url.Values{}, states: map[string]string{}, targets: map[string]string{}}
		a.Service = autoscaling.New(autoscaling.Config{Moto: http.HandlerFunc(a.moto), Instances: a, Targets: a, Logf: t.Logf})
		defer a.Close()
		a.do("CreateAutoScalingGroup", "MinSize=3&MaxSize=10&LaunchTemplate.LaunchTemplateId=lt-1&LaunchTemplate.Version=1", settings)
		time.Sleep(10 * time.Second)
		test(t, a)
	})
}

func (a *account) moto(w http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	action := r.FormValue("Action")
	switch action {
	case "DescribeSubnets":
		const item = "<item><subnetId>subnet-%[1]s</subnetId><availabilityZone>%[1]s</availabilityZone></item>"
		fmt.Fprintf(w, "<R><subnetSet>%s%s%s</subnetSet></R>", fmt.Sprintf(item, "a"), fmt.Sprintf(item, "b"), fmt.Sprintf(item, "c"))
	case "DescribeLaunchTemplates":
		fmt.Fprint(w, "<R><launchTemplates><item><launchTemplateId>lt-1</launchTemplateId><latestVersionNumber>7</latestVersionNumber></item></launchTemplates></R>")
	case "DescribeAutoScalingGroups":
		group := query.New("member",
			query.Field("AutoScalingGroupName", "vault"),
			query.Field("HealthCheckType", a.settings.Get("HealthCheckType")),
			query.New("LaunchTemplate", query.Field("LaunchTemplateId", "lt-1"), query.Field("Version", a.settings.Get("LaunchTemplate.Version"))),
			query.New("TargetGroupARNs", query.Field("member", "api")),
			query.New("SuspendedProcesses", query.New("member", query.Field("ProcessName", a.settings.Get("ScalingProcesses.member.1")))),
		)
		query.Respond(w, action, query.New("", query.New("AutoScalingGroups", group)), nil)
	default:
		if size := r.Form.Get("MinSize") + r.Form.Get("DesiredCapacity"); strings.Trim(size, "0") != "" {
			a.t.Errorf("moto would launch instances: %v", r.Form)
		}
		maps.Copy(a.settings, r.Form)
		query.Respond(w, action, nil, nil)
	}
}

func (a *account) Create(_ context.Context, launch autoscaling.Launch) (string, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if launch.Zone == a.lostZone {
		return "", errors.New("InsufficientInstanceCapacity")
	}
	id := fmt.Sprint("i-", len(a.states)+1)
	a.states[id] = "pending"
	return id, nil
}

func (a *account) Start(_ context.Context, id string) error { return a.set(a.states, id, "running") }
func (a *account) Stop(_ context.Context, id string) error  { return a.set(a.states, id, "stopped") }
func (a *account) Terminate(_ context.Context, id string) error {
	return a.set(a.states, id, "terminated")
}
func (a *account) State(id string) string     { return a.get(a.states, id) }
func (a *account) Register(_, id string)      { must.Do(a.set(a.targets, id, "healthy")) }
func (a *account) Health(_, id string) string { return a.get(a.targets, id) }

func (a *account) Deregister(_, id string) time.Duration {
	if a.get(a.targets, id) == "" {
		return 0
	}
	must.Do(a.set(a.targets, id, ""))
	return drainingTime
}

func (a *account) set(in map[string]string, id, value string) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	in[id] = value
	return nil
}

func (a *account) get(in map[string]string, id string) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return in[id]
}

func (a *account) call(action string, parameters ...string) (*query.Element, error) {
	form := must.Get(url.ParseQuery("AutoScalingGroupName=vault&" + strings.Join(parameters, "&")))
	return query.Client{Handler: a.Service, Service: "autoscaling"}.Call(a.t.Context(), action, form)
}

func (a *account) do(action string, parameters ...string) *query.Element {
	a.t.Helper()
	answer, err := a.call(action, parameters...)
	must.NoError(a.t, err)
	return answer
}

func (a *account) refuses(message, action string, parameters ...string) {
	a.t.Helper()
	if _, err := a.call(action, parameters...); err == nil || !strings.Contains(hints.Render(err), message) {
		a.t.Fatalf("%s: got %v, want a refusal with %q", action, err, message)
	}
}

func (a *account) complete(hook, id string) {
	a.t.Helper()
	a.do("CompleteLifecycleAction", "LifecycleActionResult=CONTINUE", "LifecycleHookName="+hook, "InstanceId="+id)
}

// after waits, and then expects the members' states, the oldest first.
func (a *account) after(d time.Duration, want string) {
	a.t.Helper()
	time.Sleep(d)
	a.expect("states", a.list(func(m autoscaling.Member) string { return m.State }), want)
}

func (a *account) list(field func(autoscaling.Member) string) string {
	var values []string
	for _, m := range a.Members("vault") {
		values = append(values, field(m))
	}
	return strings.Join(values, " ")
}

func (a *account) versions() string {
	return a.list(func(m autoscaling.Member) string { return m.Version })
}

func (a *account) id(index int) string { return a.Members("vault")[index].ID }

func (a *account) history(id string) string {
	var states []string
	for _, event := range a.Events() {
		if event.Instance == id {
			states = append(states, event.State)
		}
	}
	return strings.Join(slices.Compact(states), " ")
}

func (a *account) refreshStatus() string {
	return a.do("DescribeInstanceRefreshes").Text("InstanceRefreshes", "member", "Status")
}

func (a *account) expect(what, got, want string) {
	a.t.Helper()
	if got != want {
		a.t.Fatalf("%s: got %q, want %q", what, got, want)
	}
}
