package clouds

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/strongroom/strongroom/internal/platform/preflight"
	"github.com/strongroom/strongroom/internal/platform/preflight/account"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const root = "../../../../"

func blocksIn(t *testing.T, dir string) hclsyntax.Blocks {
	t.Helper()
	var blocks hclsyntax.Blocks
	for _, name := range must.Get(filepath.Glob(root + dir + "/*.tf")) {
		file, problems := hclsyntax.ParseConfig(must.Get(os.ReadFile(name)), name, hcl.InitialPos)
		if problems.HasErrors() {
			t.Fatal(problems)
		}
		blocks = append(blocks, file.Body.(*hclsyntax.Body).Blocks...)
	}
	return blocks
}

func TestPermissionsCoverExactlyTheModulesResources(t *testing.T) {
	local := regexp.MustCompile(`^(terraform|time|random)_`)
	prefixes := map[string]string{"resource": "", "data": "data."}
	for _, cloud := range All() {
		var declared []string
		for _, block := range blocksIn(t, "modules/"+cloud.Name) {
			if prefix, ok := prefixes[block.Type]; ok && !local.MatchString(block.Labels[0]) {
				declared = append(declared, prefix+block.Labels[0])
			}
		}
		listed := slices.Sorted(maps.Keys(cloud.Module))
		for _, kind := range account.Missing(declared, listed) {
			t.Errorf("modules/%s declares %s: add it to modulePermissions", cloud.Name, kind)
		}
		for _, kind := range account.Missing(listed, declared) {
			t.Errorf("modules/%s does not declare %s: remove it from modulePermissions", cloud.Name, kind)
		}
	}
}

func TestVariablesHaveTheModulesNamesAndDefaults(t *testing.T) {
	for _, cloud := range All() {
		ours := account.Defaults(cloud.New())
		declared := []string{"region", "subscription_id", "azure_environment", "bucket", "gallery"} // of providers and of Packer
		for _, block := range blocksIn(t, "modules/"+cloud.Name) {
			if block.Type != "variable" {
				continue
			}
			name := block.Labels[0]
			declared = append(declared, name)
			if ours[name] == nil || block.Body.Attributes["default"] == nil {
				continue
			}
			value, _ := block.Body.Attributes["default"].Expr.Value(nil)
			want := must.Get(json.Marshal(ctyjson.SimpleJSONValue{Value: value}))
			if got := must.Get(json.Marshal(ours[name])); !value.IsNull() && !bytes.Equal(got, want) {
				t.Errorf("%s: %s defaults to %s, but in the module to %s", cloud.Name, name, got, want)
			}
		}
		for _, name := range account.Missing(slices.Collect(maps.Keys(ours)), declared) {
			t.Errorf("modules/%s has no variable %s", cloud.Name, name)
		}
	}
}

// sender is a checker that tries to send one request.
type sender struct {
	request *http.Request
	err     error
}

func (*sender) Validate(account.Scope) error { return nil }

func (s *sender) Check(_ context.Context, session *account.Session) {
	_, _, s.err = session.Send(s.request)
}

func TestNoCheckerCanSendAChange(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("the server has received %s %s", r.Method, r.URL)
	}))
	defer server.Close()
	for _, cloud := range All() {
		for _, change := range []struct{ only, method, path, target, body string }{
			{method: "PUT", path: "/bucket"},
			{method: "PATCH", path: "/p:testIamPermissions"},
			{method: "DELETE", path: "/images/a"},
			{method: "POST", path: "/p:setIamPolicy"},
			{method: "POST", path: "/providers/Microsoft.Compute/register"},
			{method: "POST", body: "Action=RunInstances"},
			{method: "POST", body: "Action=RunInstances&DryRun=false"},
			{method: "POST", body: "Action=CreateRole&DryRun=true"},
			{method: "POST", body: "Action=DescribeImages&Action=DeregisterImage"},
			{method: "POST", target: "ServiceQuotasV20190624.RequestServiceQuotaIncrease"},
			{method: "GET", path: "/?Action=RunInstances", only: "aws"},
		} {
			if change.only != "" && change.only != cloud.Name {
				continue
			}
			s := &sender{request: must.Get(http.NewRequest(change.method, server.URL+change.path, strings.NewReader(change.body)))}
			s.request.Header.Set("X-Amz-Target", change.target)
			cloud.New = func() account.Checker { return s }
			must.Get(cloud.Check(t.Context(), account.Options{Scope: account.Scope{Cluster: true}}))
			if !errors.Is(s.err, preflight.ErrNotReadOnly) {
				t.Errorf("%s: %+v: %v", cloud.Name, change, s.err)
			}
		}
	}
}

// A client of its own would take a checker past the guard.
func TestCheckersSendOnlyThroughTheSession(t *testing.T) {
	client := regexp.MustCompile(`\bhttp\.(Client|Default\w+|Get|Post\w*|Transport)\b|RoundTrip|v2/service/|/resourcemanager/|golang.org/api`)
	for _, name := range must.Get(filepath.Glob("../../*/*check/*.go")) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		if found := client.Find(must.Get(os.ReadFile(name))); found != nil {
			t.Errorf("%s uses %s", name, found)
		}
	}
}
