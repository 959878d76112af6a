//go:build slow

package aws_test

import (
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/cloud/aws"
	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
	"github.com/strongroom/strongroom/internal/cloud/lifecycle"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/testkit/porttest"
)

// ec2 is an instance whose metadata service is Amazon's own mock of it, which takes requests with a session token only.
func ec2(t *testing.T, arguments ...string) cloud.Instance {
	t.Helper()
	port := fmt.Sprint(porttest.Reserve(t))
	output := &nodetest.Log{}
	cmd := exec.Command(nodetest.Tool(t, "ec2-metadata-mock"), append(arguments, "--hostname", "127.0.0.1", "--port", port, "--imdsv2")...)
	cmd.Stdout, cmd.Stderr = output, output
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	mock := &url.URL{Scheme: "http", Host: "127.0.0.1:" + port}
	nodetest.Eventually(t, "the metadata service responds", time.Minute, func() error {
		response, err := http.Get(mock.String())
		if err != nil {
			return fmt.Errorf("%w: %s", err, output)
		}
		return response.Body.Close()
	})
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
