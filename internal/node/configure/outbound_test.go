package configure_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/proxy"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
	"github.com/strongroom/strongroom/internal/node/nodetest"
	"github.com/strongroom/strongroom/internal/node/outbound"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
)

func TestTheProxyBlockIsAppliedAndRemoved(t *testing.T) {
	const block = "\nproxy {\n  url = \"http://proxy.example.net:3128\"\n  credentials = \"credential:strongroom.proxy\"\n}\n"
	o, _, _ := machine(t, nodetest.Credentials(certtest.NewCA(t, certtest.Today()), config+block, "node.example"))
	group := read(t, o.Root, "etc/group")
	put(t, o.Root, "etc/group", group+strings.Replace(group, "openbao", "hostcheck-diagnose", 1))
	put(t, o.Credentials, "strongroom.proxy", "vault:o'pen se@same\n")
	o.Baked.Parameters = map[string]string{node.ResolverParameter: "9853"}
	if _, err := configure.Run(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{
		proxy.ServerEnvironment: "HTTPS_PROXY='http://vault:o%27pen%20se%40same@proxy.example.net:3128'\n",
		outbound.PlanPath:       `"proxy.example.net":[3128]`,
	} {
		if got := read(t, o.Root, path); !strings.Contains(got, want) {
			t.Errorf("%s lacks %s:\n%s", path, want, got)
		}
	}
	for _, path := range []string{proxy.Path, proxy.ServerEnvironment} {
		if info, err := os.Stat(filepath.Join(o.Root, path)); err != nil || info.Mode()&0o007 != 0 {
			t.Errorf("%s is missing, or everybody can read the password: %v", path, err)
		}
	}
	os.Remove(filepath.Join(o.Credentials, node.CredentialConfig))
	put(t, o.Credentials, node.CredentialConfig, config)
	if _, err := configure.Run(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{proxy.Path, proxy.ServerEnvironment, outbound.PlanPath} {
		if _, err := os.Stat(filepath.Join(o.Root, path)); err == nil {
			t.Errorf("%s has outlived the proxy block", path)
		}
	}
}
