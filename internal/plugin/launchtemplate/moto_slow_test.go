//go:build slow

package launchtemplate_test

import (
	"encoding/base64"
	"io"
	"os"
	"strings"
	"testing"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	packersdk "github.com/hashicorp/packer-plugin-sdk/packer"

	"github.com/strongroom/strongroom/internal/platform/aws/awspublish"
	"github.com/strongroom/strongroom/internal/plugin/launchtemplate"
	"github.com/strongroom/strongroom/internal/testkit/moto"
)

func TestLaunchTemplateIsPublishedInMoto(t *testing.T) {
	if moto.Start(t) == nil {
		return
	}
	clients, err := awspublish.Connect(t.Context(), moto.Region)
	if err != nil {
		t.Fatal(err)
	}
	source, config := baked(t), launchConfig(t, "aws")
	config["dry_run"] = false
	publish := func() string {
		t.Helper()
		var p launchtemplate.PostProcessor
		if err := p.Configure(config); err != nil {
			t.Fatal(err)
		}
		ui := &packersdk.BasicUi{Reader: strings.NewReader(""), Writer: io.Discard, ErrorWriter: io.Discard}
		made, _, _, err := p.PostProcess(t.Context(), ui, source)
		if err != nil {
			t.Fatal(err)
		}
		return made.Id()
	}

	publish()
	images, err := clients.EC2.DescribeImages(t.Context(), &ec2.DescribeImagesInput{Owners: []string{"self"}})
	if err != nil || len(images.Images) != 1 {
		t.Fatalf("want one AMI: %+v, %v", images, err)
	}
	image := *images.Images[0].ImageId

	// moto drops the tag by which a later build finds the AMI of its disk, so the later builds name that AMI.
	source = &packersdk.MockArtifact{BuilderIdValue: "mitchellh.amazonebs", IdValue: moto.Region + ":" + image}
	changed := launchNodeConfig + "server { ui = true }\n"
	if err := os.WriteFile(config["node_config"].(string), []byte(changed), 0o644); err != nil {
		t.Fatal(err)
	}
	if second, again := publish(), publish(); again != second {
		t.Errorf("the same input gave %s, and then %s", second, again)
	}
	versions, err := clients.EC2.DescribeLaunchTemplateVersions(t.Context(),
		&ec2.DescribeLaunchTemplateVersionsInput{LaunchTemplateName: sdk.String("vault")})
	if err != nil || len(versions.LaunchTemplateVersions) != 2 {
		t.Fatalf("want two versions of the template: %+v, %v", versions, err)
	}
	for _, version := range versions.LaunchTemplateVersions {
		data, second := version.LaunchTemplateData, *version.VersionNumber == 2
		text, _ := base64.StdEncoding.DecodeString(*data.UserData)
		if *data.ImageId != image || (string(text) == changed) != second || *version.DefaultVersion != second {
			t.Errorf("version %d (default: %t) starts %s with\n%s",
				*version.VersionNumber, *version.DefaultVersion, *data.ImageId, text)
		}
	}
	parameter, err := clients.SSM.GetParameter(t.Context(),
		&ssm.GetParameterInput{Name: sdk.String("/strongroom/vault/ami")})
	if err != nil || *parameter.Parameter.Value != image {
		t.Errorf("the parameter does not name %s: %+v, %v", image, parameter, err)
	}
}
