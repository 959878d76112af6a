package aws

import (
	"encoding/json"
	"net/http"
	"regexp"
	"testing"
	"time"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
)

// The auth method aws sends the signed request to STS, which accepts the signature for its own region and these headers
// only.
func TestCallerIdentity(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for region, url := range map[string]string{
		"us-east-1": "https://sts.amazonaws.com/", "eu-central-1": "https://sts.eu-central-1.amazonaws.com/",
		"cn-north-1": "https://sts.cn-north-1.amazonaws.com.cn/", "us-gov-west-1": "https://sts.us-gov-west-1.amazonaws.com/",
	} {
		login, err := signCallerIdentity(t.Context(), sdk.Credentials{AccessKeyID: "ID", SecretAccessKey: "secret", SessionToken: "session"}, "node", region, "vault.example", now)
		if err != nil {
			t.Fatal(err)
		}
		var headers http.Header
		if err := json.Unmarshal(login.Headers, &headers); err != nil {
			t.Fatal(err)
		}
		if string(login.URL) != url || login.Method != http.MethodPost || string(login.Body) != "Action=GetCallerIdentity&Version=2011-06-15" || login.Role != "node" {
			t.Errorf("%s: %s %s %s as %s", region, login.Method, login.URL, login.Body, login.Role)
		}
		want := `^AWS4-HMAC-SHA256 Credential=ID/20260102/` + region + `/sts/aws4_request, SignedHeaders=content-length;content-type;host;x-amz-date;x-amz-security-token;x-vault-aws-iam-server-id, Signature=[0-9a-f]{64}$`
		if !regexp.MustCompile(want).MatchString(headers.Get("Authorization")) || headers.Get("X-Vault-AWS-IAM-Server-ID") != "vault.example" {
			t.Errorf("%s: %v", region, headers)
		}
	}
}
