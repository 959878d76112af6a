package awspublish_test

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/platform/aws/awspublish"
	"github.com/strongroom/strongroom/internal/platform/aws/awstest"
	"github.com/strongroom/strongroom/internal/platform/publish"
)

func TestArchitecture(t *testing.T) {
	server := awstest.New(t)
	file, _ := disk(t)
	r, c := request(file), config()
	r.Image.Architecture, c.InstanceType = publish.ARM64, "m7g.large"
	made, err := awspublish.Publish(t.Context(), clients(server), c, r)
	if err != nil {
		t.Fatal(err)
	}
	if got := server.Images[made.Image].Architecture; got != types.ArchitectureValuesArm64 {
		t.Errorf("registered for %s", got)
	}

	for image, others := range map[string][]string{
		publish.ARM64: {"m7i.large", "g4dn.xlarge", "g6.xlarge", "r7iz.large", "c5n.large", "m7i-flex.large"},
		publish.AMD64: {"m7g.large", "t4g.small", "c7gn.large", "im4gn.large", "g5g.xlarge", "a1.large"},
	} {
		r.Image.Architecture = image
		for _, c.InstanceType = range others {
			if _, err := awspublish.Publish(t.Context(), clients(server), c, r); err == nil || !strings.Contains(hints.Render(err), "aws.instance_type: "+c.InstanceType+" is for ") {
				t.Errorf("%s for an image for %s: %v", c.InstanceType, image, err)
			}
		}
	}
}
