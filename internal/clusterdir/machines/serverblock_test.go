package machines

import "testing"

func TestBootstrapIsRemovedBesideTheServersOwnSyntax(t *testing.T) {
	const server = "server {\n  listener \"tcp\" {\n    custom_response_headers { \"4xx\" = { \"X-A\" = [\"}\"] } }\n  }\n}\n"
	if got := withoutBootstrap([]byte(server + "bootstrap {\n  here = true\n}\n")); string(got) != server {
		t.Errorf("got %s", got)
	}
}
