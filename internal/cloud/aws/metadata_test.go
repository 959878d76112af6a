package aws

import (
	"testing"

	"github.com/strongroom/strongroom/internal/cloud/cloudtest"
)

func TestGetMetadata(t *testing.T) {
	const id = "/latest/meta-data/instance-id"
	n := cloudtest.NewNetwork(t)
	n.Metadata(&cloudtest.AWSUserData{TTL: 2})
	m := n.Machine(Name)
	for range 5 { // the token expires after two requests
		status, content, err := m.GetMetadata(t.Context(), metadataService, id, 100)
		if err != nil || status != 200 || string(content) != "i-0123456789abcdef0" {
			t.Fatalf("got %d %q %v", status, content, err)
		}
	}
	status, content, err := m.GetMetadata(t.Context(), metadataService, "/latest/meta-data/absent", 100)
	if err != nil || status != 404 || content != nil {
		t.Errorf("got %d %q %v", status, content, err)
	}
	_, _, err = m.GetMetadata(t.Context(), metadataService, id, 3)
	cloudtest.Fails(t, err, "larger than 3 bytes")

	_, _, err = n.Machine("gcp").GetMetadata(t.Context(), metadataService, id, 100)
	cloudtest.Fails(t, err, "not an instance of aws")

	blocked := n.Machine(Name)
	blocked.MetadataEgress = nil
	_, _, err = blocked.GetMetadata(t.Context(), metadataService, id, 100)
	cloudtest.Fails(t, err, "metadata_egress")
}
