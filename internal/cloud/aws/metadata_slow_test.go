//go:build slow

package aws_test

import (
	"fmt"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"testing"

	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/aws"
	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
	"github.com/strongroom/strongroom/internal/cloud/lifecycle"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
	"github.com/strongroom/strongroom/internal/testkit/proctest"
	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// ec2 is an instance whose metadata service is Amazon's own mock of it, which takes requests with a session token only.
func ec2(t *testing.T, arguments ...string) cloud.Instance {
	t.Helper()
	port := fmt.Sprint(porttest.Reserve(t))
	cmd := exec.Command(tooltest.Build(t, "ec2-metadata-mock"), append(arguments, "--hostname", "127.0.0.1", "--port", port, "--imdsv2")...)
	mock := &url.URL{Scheme: "http", Host: "127.0.0.1:" + port}
	proctest.Start(t, cmd).AwaitListener(t, mock.Host)
	n := cloudtest.NewNetwork(t)
	n.Metadata(httputil.NewSingleHostReverseProxy(mock))
	return n.Instance(aws.Name)
}

func TestEC2MetadataMock(t *testing.T) {
	for name, c := range map[string]struct {
		arguments []string
		want      lifecycle.Action
		reason    string
	}{
		"spot instance is terminated": {[]string{"spot", "--action", "terminate"}, lifecycle.Terminate, "EC2 interrupts this spot instance (terminate)"},
		"spot instance is stopped":    {[]string{"spot", "--action", "stop"}, lifecycle.Restart, "EC2 interrupts this spot instance (stop)"},
		"group terminates it":         {[]string{"asglifecycle"}, lifecycle.Terminate, "EC2 Auto Scaling terminates this instance"},
		"nothing yet":                 {[]string{"spot", "--mock-delay-sec", "3600"}, lifecycle.None, ""},
	} {
		t.Run(name, func(t *testing.T) {
			instance := ec2(t, c.arguments...)
			cloudtest.Polls(t, aws.Provider().Lifecycle.Open(instance, nil), c.want, c.reason)
			own, err := aws.ThisInstance(t.Context(), instance.Metadata)
			if err != nil || own.Region == "" || own.InstanceID == "" {
				t.Errorf("identity %+v, %v", own, err)
			}
		})
	}
}
