package all

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"cloud.google.com/go/compute/metadata"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"

	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
)

const (
	nodeHCL      = "cluster {\n  name = \"test\"\n}\n"
	gcpAttribute = "strongroom-node-hcl"
)

// The fakes of these tests work with the providers' own clients. Azure has no client for this service.
func TestFakesWithProvidersClients(t *testing.T) {
	t.Run("aws", func(t *testing.T) {
		service := &cloudtest.AWSUserData{UserData: nodeHCL}
		client := imds.New(imds.Options{HTTPClient: everywhere(t, service)})
		userData, err := client.GetUserData(t.Context(), nil)
		if err != nil {
			t.Fatal(err)
		}
		if content, err := io.ReadAll(userData.Content); string(content) != nodeHCL || err != nil {
			t.Errorf("got %q, %v", content, err)
		}
		instance, err := client.GetMetadata(t.Context(), &imds.GetMetadataInput{Path: "instance-id"})
		if err != nil {
			t.Fatal(err)
		}
		if content, err := io.ReadAll(instance.Content); string(content) != "i-0123456789abcdef0" || err != nil {
			t.Errorf("got %q, %v", content, err)
		}
		if service.Tokens != 1 {
			t.Errorf("%d tokens: the client fell back to the first version", service.Tokens)
		}
	})
	t.Run("gcp", func(t *testing.T) {
		client := metadata.NewClient(everywhere(t, cloudtest.GCPUserData(nodeHCL)))
		if content, err := client.InstanceAttributeValueWithContext(t.Context(), gcpAttribute); content != nodeHCL || err != nil {
			t.Errorf("got %q, %v", content, err)
		}
		if id, err := client.InstanceIDWithContext(t.Context()); id != "4520031799277581759" || err != nil {
			t.Errorf("got %q, %v", id, err)
		}
		client = metadata.NewClient(everywhere(t, cloudtest.GCPUserData("")))
		if _, err := client.InstanceAttributeValueWithContext(t.Context(), gcpAttribute); err == nil {
			t.Error("an attribute that is not there")
		}
	})
}

// We send the same method, path and headers as the libraries.
func TestRequestsLikeProvidersClients(t *testing.T) {
	type request struct{ method, path, flavor, token, ttl string }
	record := func(h http.Handler) (http.Handler, *[]request) {
		var list []request
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			list = append(list, request{r.Method, r.URL.Path, r.Header.Get("Metadata-Flavor"), r.Header.Get("X-Aws-Ec2-Metadata-Token"), r.Header.Get("X-Aws-Ec2-Metadata-Token-Ttl-Seconds")})
			h.ServeHTTP(w, r)
		}), &list
	}
	for name, c := range map[string]struct {
		platform string
		handler  func() http.Handler
		theirs   func(context.Context, *http.Client) error
	}{
		"aws": {"aws", func() http.Handler { return &cloudtest.AWSUserData{UserData: nodeHCL} }, func(ctx context.Context, c *http.Client) error {
			_, err := imds.New(imds.Options{HTTPClient: c}).GetUserData(ctx, nil)
			return err
		}},
		"gcp": {"gcp", func() http.Handler { return cloudtest.GCPUserData(nodeHCL) }, func(ctx context.Context, c *http.Client) error {
			_, err := metadata.NewClient(c).InstanceAttributeValueWithContext(ctx, gcpAttribute)
			return err
		}},
	} {
		t.Run(name, func(t *testing.T) {
			h, theirs := record(c.handler())
			if err := c.theirs(t.Context(), everywhere(t, h)); err != nil {
				t.Fatal(err)
			}
			h, ours := record(c.handler())
			n := cloudtest.NewNetwork(t)
			n.Metadata(h)
			d, err := Providers().UserData(t.Context(), n.Machine(c.platform), 1<<10)
			source := map[string]string{"aws": "aws-user-data", "gcp": "gcp-attribute-" + gcpAttribute}[c.platform]
			if err != nil || d.Source != source || string(d.Content) != nodeHCL {
				t.Errorf("got %q from %s, %v", d.Content, d.Source, err)
			}
			if len(*ours) != len(*theirs) {
				t.Fatalf("we sent %v, they %v", *ours, *theirs)
			}
			for i := range *ours {
				// How long a token lives is for the client to choose.
				(*ours)[i].ttl, (*theirs)[i].ttl = given((*ours)[i].ttl), given((*theirs)[i].ttl)
				if (*ours)[i] != (*theirs)[i] {
					t.Errorf("we sent %v, they %v", (*ours)[i], (*theirs)[i])
				}
			}
		})
	}
}

// everywhere is a client for which every address is one server on the loopback.
func everywhere(t *testing.T, h http.Handler) *http.Client {
	t.Helper()
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "tcp", server.Listener.Addr().String())
	}}}
}

func given(text string) string {
	if text == "" {
		return ""
	}
	return "given"
}
