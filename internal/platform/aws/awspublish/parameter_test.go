package awspublish_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/aws/awspublish"
	"github.com/strongroom/strongroom/internal/platform/aws/awstest"
)

func TestPublishWaitsUntilTheParameterIsValidated(t *testing.T) {
	server, c := awstest.New(t), config()
	c.SecurityGroups = nil // no launch template keeps the AMI
	file, _ := disk(t)
	r := request(file)
	r.NodeConfig = nil

	server.Validating = 1 << 30
	_, err := awspublish.Publish(t.Context(), clients(server), c, r)
	if err == nil || !strings.Contains(err.Error(), "has not accepted") || !strings.Contains(hints.Render(err), "ec2:DescribeImages") {
		t.Errorf("a value that is never accepted: %v", err)
	}
	if len(server.Images) != 1 {
		t.Error("the AMI was removed, although the parameter may still get its id")
	}

	server.Validating = 3
	for _, r.Image.Digest = range []string{r.Image.Digest, strings.Repeat("cd", 32)} { // a new parameter, and a new value
		made, err := awspublish.Publish(t.Context(), clients(server), c, r)
		if p := server.Parameters[c.Parameter]; err != nil || p == nil || *p.Value != made.Image {
			t.Errorf("a value that is accepted late: %v, and the parameter is %+v", err, p)
		}
	}
}
