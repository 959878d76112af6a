package awspublish

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/ec2"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestErrorDoesNotQuoteTheOutputOfACredentialProcess(t *testing.T) {
	profile := filepath.Join(t.TempDir(), "config")
	must.NoError(t, os.WriteFile(profile, []byte("[profile test]\ncredential_process = echo hunter2\n"), 0o600))
	t.Setenv("AWS_CONFIG_FILE", profile)
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", os.DevNull)
	t.Setenv("AWS_PROFILE", "test")
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("AWS_ENDPOINT_URL", "http://127.0.0.1:1")
	_, err := must.Get(Connect(t.Context(), "eu-central-1")).EC2.DescribeImages(t.Context(), &ec2.DescribeImagesInput{})
	if got := hints.Render(err); strings.Contains(got, "hunter2") || !strings.Contains(got, "credential_process") {
		t.Error(got)
	}
}
