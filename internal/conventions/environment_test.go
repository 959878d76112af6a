package conventions

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// An influence is a way in which the environment reaches a client or a program.
type influence string

const (
	vaultLibrary   influence = "makes a client of hashicorp/vault/api: use internal/base/apiclient"
	vaultVariables influence = "connects with Vault's variables: use apiclient.New or a vaultclient.Connection"
	proxyVariables influence = "uses the proxy of the environment: give the client a transport of its own"
	cloudLogin     influence = "takes a cloud's credentials and endpoints from the environment: pass them to the SDK"
	inheritance    influence = "passes on the whole environment: set Env with internal/vault/variables"
)

// readers match what reads the environment, as IMPORT-PATH.NAME.
var readers = map[influence]*regexp.Regexp{
	vaultLibrary:   regexp.MustCompile(`/vault/api\.(NewClient|DefaultConfig)$`),
	vaultVariables: regexp.MustCompile(`/(apiclient|vaultclient|rollout|adopt)\.(Read|From)Environment$`),
	proxyVariables: regexp.MustCompile(`^net/http\.(DefaultClient|DefaultTransport|Get|Head|Post|PostForm|ProxyFromEnvironment)$|` +
		`/httputil\.\w*ReverseProxy$|/(http)?proxy\.(From|Use)Environment|/go-cleanhttp\.|/go-retryablehttp\.(NewClient|Get|Head|Post)|` +
		`/client_golang/api\.(NewClient|DefaultRoundTripper)$|/oauth2\.NewClient$|/gofish\.Connect|\.NewBuildableClient$`),
	cloudLogin: regexp.MustCompile(`/config\.LoadDefaultConfig$|/imds\.New|/azidentity\.New|/google\.(Find)?Default|` +
		`/compute/metadata\.|^google.golang.org/api/.*\.New(Service|Transport|Client)$`),
}

// needTransport matches the structs that use the proxy of the environment unless they are given a transport.
var needTransport = regexp.MustCompile(`^net/http\.Client$|/acme\.Client$|/aws-sdk-go-v2/service/\w+\.Options$|/azcore(/policy)?\.ClientOptions$`)

// intended lists the files and directories on which the environment is meant to have an influence, each with its reason.
// docs/reference/command-line.md describes them for users.
var intended = map[influence]map[string]string{
	vaultLibrary: {"internal/base/apiclient/": "it is the constructor"},
	vaultVariables: {
		"cmd/imagebuild/adopt.go":                      "documented for adopt",
		"cmd/imagebuild/rack.go":                       "documented for rack",
		"cmd/imagebuild/cluster_connection.go":         "documented for roles and snapshot restore without a directory",
		"internal/clusterdir/credentials/selection.go": "it compares the shell's cluster with a directory",
		"cmd/imagebuild/rollout.go":                    "documented for rollout",
		"internal/base/sign/transit.go":                "documented for signing keys in a transit engine",
		"internal/operate/adopt/connect.go":            "its callers are listed here",
		"internal/operate/vaultclient/connection.go":   "its callers are listed here",
		"internal/operate/rollout/connect.go":          "its callers are listed here",
	},
	proxyVariables: {
		"internal/cloud/gcp/client.go":          "it replaces the library's HTTP client with the caller's",
		"internal/cluster/snapshot/user.go":     "a workstation reads an object store",
		"internal/platform/preflight/account/":  "a workstation calls a cloud",
		"internal/platform/aws/":                "a workstation calls a cloud",
		"internal/platform/azure/":              "a workstation calls a cloud",
		"internal/platform/publish/":            "a workstation calls a cloud",
		"cmd/imagebuild/start.go":               "it names the proxy in the errors of libraries",
		"internal/base/proxy/workstation.go":    "its callers are listed here",
		"internal/operate/rehearse/sealgate.go": "an isolated server reaches its seal as one without isolation does",
		"internal/image/download/":              "a bake downloads releases",
		"internal/image/proxy.go":               "a bake downloads packages",
		"internal/operate/fleet/prometheus.go":  "without --http-config, a query carries no credentials",
		"internal/operate/rollout/connect.go":   "the agents are reached with TLS from end to end",
	},
	cloudLogin: {
		"internal/platform/aws/":   "it checks and uses the same login as Packer and Terraform",
		"internal/platform/azure/": "it checks and uses the same login as Packer and Terraform",
		"internal/platform/gcp/":   "it checks and uses the same login as Packer and Terraform",
	},
	inheritance: {
		"internal/agent/logs/logrotate.go":            "logrotate gets the environment of the unit",
		"internal/cluster/selfunseal/":                "systemd's programs get the environment of the unit",
		"internal/clusterdir/stores/credentials.go":   "it only looks up the credentials of an object store",
		"internal/clusterdir/worktree/":               "git reads the repository and asks its remote, with the settings and the login of its user",
		"internal/operate/isolation/keeper_linux.go":  "its caller has chosen the keeper's environment",
		"internal/operate/rehearse/rehearse.go":       "a seal needs a cloud's login, and the server's start removes Vault's variables",
		"internal/platform/lab/emptyrack/isolate.go":  "the same command continues in a namespace",
		"internal/platform/lab/network/tap_linux.go":  "ip is no client",
		"internal/platform/lab/imagelab/serverlog.go": "its programs only read files",
		"internal/platform/lab/qemu/":                 "QEMU and swtpm connect only where their arguments say",
	},
}

func TestEnvironmentReachesOnlyTheClientsThatAreMeantToUseIt(t *testing.T) {
	found := map[influence][]string{}
	eachProductFile(t, func(name string, file *ast.File) {
		for _, kind := range influencesOn(file) {
			found[kind] = append(found[kind], name)
		}
	})
	for kind, places := range intended {
		files := found[kind]
		for place := range places {
			isThere := func(name string) bool { return strings.HasPrefix(name, place) }
			if !slices.ContainsFunc(files, isThere) {
				t.Errorf("remove %s from intended, because it no longer %s", place, kind)
			}
			files = slices.DeleteFunc(files, isThere)
		}
		for _, name := range files {
			t.Errorf("%s %s, or add the reason to intended", name, kind)
		}
	}
}

func TestInfluenceOfTheEnvironmentIsRecognized(t *testing.T) {
	const head = `package p; import ("net/http"; "os"; "os/exec"; renamed "github.com/hashicorp/vault/api"
		"github.com/hashicorp/go-retryablehttp"; "google.golang.org/api/compute/v1"; "github.com/aws/aws-sdk-go-v2/service/s3");`
	for body, want := range map[string][]influence{
		"renamed.NewClient(c)":           {vaultLibrary},
		"c.CloneWithHeaders()":           {vaultLibrary},
		"http.Get(u)":                    {proxyVariables},
		"_ = &http.Client{Timeout: d}":   {proxyVariables},
		"_ = new(http.Client)":           {proxyVariables},
		"var c http.Client":              {proxyVariables},
		"_ = &http.Client{Transport: t}": nil,
		"retryablehttp.NewClient()":      {proxyVariables},
		"s3.New(s3.Options{})":           {proxyVariables},
		"compute.NewService(ctx)":        {cloudLogin},
		"exec.Command(p).Run()":          {inheritance},

		"c := exec.Command(p); c.Env = append(c.Environ(), v)":               {inheritance},
		"c := exec.Command(p); c.Env = variables.WithoutVault(os.Environ())": nil,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", head+"func f() {"+body+"}", parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		if got := influencesOn(file); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", body, got, want)
		}
	}
}

func influencesOn(file *ast.File) []influence {
	names := importedBy(file)
	var found []influence
	for n := range ast.Preorder(file) {
		if names.lacksTransport(n) {
			found = append(found, proxyVariables)
		}
		switch n := n.(type) {
		case *ast.FuncDecl:
			if names.passesEnvironment(n) {
				found = append(found, inheritance)
			}
		case *ast.SelectorExpr:
			if n.Sel.Name == "CloneWithHeaders" || n.Sel.Name == "CloneConfig" {
				found = append(found, vaultLibrary)
			}
			name := names.qualify(n)
			for kind, pattern := range readers {
				if name != "" && pattern.MatchString(name) {
					found = append(found, kind)
				}
			}
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// imported contains the import paths of a file, by the names that it uses for them.
type imported map[string]string

var majorVersion = regexp.MustCompile(`/v\d+$`)

func importedBy(file *ast.File) imported {
	names := imported{}
	for _, spec := range file.Imports {
		full := majorVersion.ReplaceAllString(strings.Trim(spec.Path.Value, `"`), "")
		name := strings.TrimPrefix(path.Base(full), "go-")
		if spec.Name != nil {
			name = spec.Name.Name
		}
		names[name] = full
	}
	return names
}

// qualify returns IMPORT-PATH.NAME, or "" unless the expression is a name from another package.
func (names imported) qualify(e ast.Expr) string {
	selector, ok := e.(*ast.SelectorExpr)
	if !ok {
		return ""
	}
	full, ok := names[types.ExprString(selector.X)]
	if !ok {
		return ""
	}
	return full + "." + selector.Sel.Name
}

func (names imported) lacksTransport(n ast.Node) bool {
	needsOne := func(e ast.Expr) bool { return needTransport.MatchString(names.qualify(e)) }
	setsOne := func(e ast.Expr) bool {
		field, ok := e.(*ast.KeyValueExpr)
		return ok && slices.Contains([]string{"Transport", "HTTPClient"}, types.ExprString(field.Key))
	}
	switch n := n.(type) {
	case *ast.CompositeLit:
		return needsOne(n.Type) && !slices.ContainsFunc(n.Elts, setsOne)
	case *ast.ValueSpec:
		return needsOne(n.Type)
	case *ast.CallExpr:
		return slices.ContainsFunc(n.Args, needsOne) // Only new takes a type.
	}
	return false
}

// passesEnvironment reports whether a function makes a command without setting Env, or takes the environment unfiltered.
func (names imported) passesEnvironment(function *ast.FuncDecl) bool {
	var starts, sets, takes, filters bool
	for n := range ast.Preorder(function) {
		if selector, ok := n.(*ast.SelectorExpr); ok {
			starts = starts || strings.HasPrefix(names.qualify(selector), "os/exec.Command")
			sets = sets || selector.Sel.Name == "Env"
			takes = takes || selector.Sel.Name == "Environ"
			filters = filters || types.ExprString(selector.X) == "variables"
		}
	}
	return (starts && !sets) || (takes && !filters)
}
