package aws

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
	"github.com/strongroom/strongroom/internal/cloud/lifecycle"
)

// group is an Auto Scaling group with one instance: the metadata about its lifecycle, and the API.
type group struct {
	region *cloudtest.AWS
	state  string // empty: status 404
	spot   string
	hook   string // that waits
	refuse string // code of the next refusals

	mu       sync.Mutex
	requests []url.Values
	over     bool // the action was completed
}

func frankfurt() *group {
	return &group{region: &cloudtest.AWS{Region: "eu-central-1", Domain: "amazonaws.com", Own: "i-00000000000000001", Role: "vault"}, state: "InService", hook: "strongroom"}
}

const autoscalingHost = "autoscaling.eu-central-1.amazonaws.com"

func (g *group) metadata() http.Handler {
	rest := g.region.Metadata()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		text, ours := map[string]string{statePath: g.state, spotPath: g.spot}[r.URL.Path]
		switch {
		case !ours:
			rest.ServeHTTP(w, r)
		case r.Header.Get("X-aws-ec2-metadata-token") == "":
			w.WriteHeader(http.StatusUnauthorized)
		case text == "":
			http.NotFound(w, r)
		default:
			fmt.Fprint(w, text)
		}
	})
}

// refusal is in the form of the API reference, "Common errors".
func refusal(w http.ResponseWriter, status int, code, message string) {
	w.Header().Set("Content-Type", "text/xml")
	w.WriteHeader(status)
	fmt.Fprintf(w, `<ErrorResponse xmlns="http://autoscaling.amazonaws.com/doc/2011-01-01/"><Error><Type>Sender</Type><Code>%s</Code><Message>%s</Message></Error>`+
		`<RequestId>7c6e177f-f082-11e1-ac58-3714bEXAMPLE</RequestId></ErrorResponse>`, code, message)
}

func (g *group) api() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		g.mu.Lock()
		defer g.mu.Unlock()
		body, _ := io.ReadAll(r.Body)
		q, err := url.ParseQuery(string(body))
		if code := g.region.Authenticate(r, "autoscaling"); code != "" {
			refusal(w, http.StatusForbidden, code, "The request signature does not match.")
			return
		}
		action := q.Get("Action")
		switch {
		case err != nil, r.Method != http.MethodPost, r.URL.Path != "/", r.URL.RawQuery != "", !strings.HasPrefix(r.Header.Get("Content-Type"), "application/x-www-form-urlencoded"):
			refusal(w, http.StatusBadRequest, "MalformedQueryString", "The query string contains a syntax error.")
		case q.Get("Version") != "2011-01-01", action != "CompleteLifecycleAction" && action != "RecordLifecycleActionHeartbeat":
			refusal(w, http.StatusBadRequest, "InvalidAction", "Could not find operation.")
		case g.refuse != "":
			refusal(w, http.StatusForbidden, g.refuse, "User: arn:aws:sts::123456789012:assumed-role/vault is not authorized")
		case q.Get("AutoScalingGroupName") != "vault", q.Get("LifecycleHookName") != g.hook, q.Get("InstanceId") != g.region.Own, g.over:
			refusal(w, http.StatusBadRequest, "ValidationError", "No active Lifecycle Action found with instance ID "+q.Get("InstanceId"))
		default:
			g.requests = append(g.requests, q)
			g.over = action == "CompleteLifecycleAction"
			fmt.Fprintf(w, `<%[1]sResponse xmlns="http://autoscaling.amazonaws.com/doc/2011-01-01/"><%[1]sResult/><ResponseMetadata><RequestId>7c6e177f-f082-11e1-ac58-3714bEXAMPLE</RequestId></ResponseMetadata></%[1]sResponse>`, action)
		}
	})
}

// cloud returns the client of the group.
func (g *group) cloud(t *testing.T, options map[string]string) lifecycle.Cloud {
	t.Helper()
	n := cloudtest.NewNetwork(t)
	n.Metadata(g.metadata())
	n.Serve(autoscalingHost, g.api())
	n.Serve("ec2.eu-central-1.amazonaws.com", g.region.API())
	all := map[string]string{"group": "vault", "hook": "strongroom", "launch_hook": "strongroom-launch"}
	maps.Copy(all, options)
	return retirement().Open(n.Instance(Name), all)
}

func TestNotices(t *testing.T) {
	g := frankfurt()
	c := g.cloud(t, nil)
	cloudtest.Polls(t, c, lifecycle.None, "")
	g.state = "" // it has joined no group yet
	cloudtest.Polls(t, c, lifecycle.None, "")
	for _, state := range []string{"Standby", "Detached"} {
		g.state = state
		cloudtest.Polls(t, c, lifecycle.None, "")
	}
	g.state = "Warmed:Stopped"
	cloudtest.Polls(t, c, lifecycle.Park, "warm pool")
	for _, state := range []string{"Terminated", "Warmed:Terminated"} {
		g.state = state
		cloudtest.Polls(t, c, lifecycle.Terminate, "EC2 Auto Scaling terminates this instance")
	}
	for range 2 {
		if err := c.Extend(t.Context(), lifecycle.Notice{}); err != nil {
			t.Error(err)
		}
	}
	if err := c.Release(t.Context(), lifecycle.Notice{}); err != nil {
		t.Error(err)
	}
	again := c.Release(t.Context(), lifecycle.Notice{})
	cloudtest.Fails(t, again, "check that the group vault has a hook strongroom")
	if extended := c.Extend(t.Context(), lifecycle.Notice{}); !errors.Is(again, lifecycle.ErrNotWaiting) || !errors.Is(extended, lifecycle.ErrNotWaiting) {
		t.Errorf("without an active action: %v, %v", again, extended)
	}
	if len(g.requests) != 3 || g.requests[2].Get("LifecycleActionResult") != "CONTINUE" {
		t.Errorf("requests %v", g.requests)
	}
	t.Run("denied", func(t *testing.T) {
		g := frankfurt()
		g.refuse = "AccessDenied"
		cloudtest.Fails(t, g.cloud(t, nil).Release(t.Context(), lifecycle.Notice{}), "HTTP status 403: AccessDenied", "needs the permissions autoscaling:CompleteLifecycleAction")
	})
	t.Run("no role", func(t *testing.T) {
		g := frankfurt()
		g.region.Role = ""
		cloudtest.Fails(t, g.cloud(t, nil).Extend(t.Context(), lifecycle.Notice{}), "cannot get the credentials of the instance's IAM role", "autoscaling:")
	})
	t.Run("cannot be reached", func(t *testing.T) {
		cloudtest.Fails(t, frankfurt().cloud(t, map[string]string{"endpoint": "https://vpce-1.example.net"}).Extend(t.Context(), lifecycle.Notice{}), "check that firewall.egress in node.hcl admits vpce-1.example.net")
	})
	t.Run("spot", func(t *testing.T) {
		g := frankfurt()
		c := g.cloud(t, nil)
		for name, action := range map[string]lifecycle.Action{"terminate": lifecycle.Terminate, "stop": lifecycle.Restart, "hibernate": lifecycle.Restart} {
			g.spot = fmt.Sprintf(`{"action": %q, "time": "2017-09-18T08:22:00Z"}`, name)
			cloudtest.Polls(t, c, action, "at 2017-09-18T08:22:00Z")
		}
		for _, nonsense := range []string{"<html>", `{"action": "dance"}`} {
			g.spot = nonsense
			_, err := c.Poll(t.Context())
			cloudtest.Fails(t, err, "cannot parse spot/instance-action")
		}
	})
	t.Run("another cloud", func(t *testing.T) {
		_, err := retirement().Open(cloudtest.NewNetwork(t).Instance("gcp"), nil).Poll(t.Context())
		cloudtest.Fails(t, err, "not an instance of aws")
	})
}

func TestGroupDefaultsToTheInstancesOwn(t *testing.T) {
	g := frankfurt()
	c := g.cloud(t, map[string]string{"group": ""})
	g.region.Instances = []cloudtest.EC2{{ID: "i-00000000000000002", Tags: map[string]string{groupTag: "other"}}, {ID: g.region.Own}}
	cloudtest.Fails(t, c.Extend(t.Context(), lifecycle.Notice{}), "in no Auto Scaling group")

	g.region.Denied = true
	cloudtest.Fails(t, c.Extend(t.Context(), lifecycle.Notice{}), "ec2:DescribeInstances", "or set group")

	g.region.Denied = false
	g.region.Instances[1].Tags = map[string]string{"Name": "node", groupTag: "vault"}
	if err := c.Extend(t.Context(), lifecycle.Notice{}); err != nil || len(g.requests) != 1 {
		t.Errorf("got %v after the requests %v", err, g.requests)
	}
}

func TestLaunchUsesItsOwnHook(t *testing.T) {
	g := frankfurt()
	c := g.cloud(t, nil).(lifecycle.Launcher)
	if err := c.CompleteLaunch(t.Context()); !errors.Is(err, lifecycle.ErrNotWaiting) {
		t.Errorf("while the termination hook waits: %v", err)
	}
	g.hook = "strongroom-launch"
	err := errors.Join(c.ExtendLaunch(t.Context()), c.CompleteLaunch(t.Context()))
	if err != nil || len(g.requests) != 2 || g.requests[1].Get("LifecycleActionResult") != "CONTINUE" {
		t.Errorf("got %v after the requests %v", err, g.requests)
	}
}

func FuzzSpot(f *testing.F) {
	f.Add([]byte(`{"action": "terminate", "time": "2017-09-18T08:22:00Z"}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		if n, err := parseSpot(b); err == nil && n.Action == lifecycle.None {
			t.Errorf("%q: %+v", b, n)
		}
	})
}
