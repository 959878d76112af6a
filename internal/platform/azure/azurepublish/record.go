package azurepublish

import (
	"net/http"
	"regexp"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"

	"github.com/strongroom/strongroom/internal/platform/publish"
)

// Recording returns clients for a dry run, which record calls instead of sending them. They simulate a resource group that only has the gallery. Uploaded pages are not
// recorded.
func Recording(subscription, location string, calls *publish.Calls) (Clients, error) {
	missing := func(*http.Request, int) (int, http.Header, any) {
		return http.StatusNotFound, nil, map[string]any{"error": map[string]any{"code": "ResourceNotFound", "message": "not found"}}
	}
	succeeded := func(r *http.Request, _ int) (int, http.Header, any) {
		return http.StatusOK, nil, map[string]any{"id": r.URL.Path, "properties": map[string]any{"provisioningState": "Succeeded"}}
	}
	access := func(*http.Request, int) (int, http.Header, any) {
		return http.StatusOK, nil, map[string]any{"accessSAS": "https://" + pagesHost + "/disk"}
	}
	none := func(*http.Request, int) (int, http.Header, any) { return http.StatusOK, nil, nil }
	page := func(*http.Request, int) (int, http.Header, any) { return http.StatusCreated, nil, nil }
	const compute = `/providers/Microsoft\.Compute/`
	routes := []publish.Route{
		{Method: "GET", Path: regexp.MustCompile(compute + `galleries/[^/]+/images/[^/]+$`), Action: "galleryImages.get", Respond: missing},
		{Method: "PUT", Path: regexp.MustCompile(compute + `galleries/[^/]+/images/[^/]+$`), Action: "galleryImages.createOrUpdate", Respond: succeeded},
		{Method: "GET", Path: regexp.MustCompile(compute + `galleries/[^/]+/images/[^/]+/versions/[^/]+$`), Action: "galleryImageVersions.get", Respond: missing},
		{Method: "PUT", Path: regexp.MustCompile(compute + `galleries/[^/]+/images/[^/]+/versions/[^/]+$`), Action: "galleryImageVersions.createOrUpdate", Respond: succeeded},
		{Method: "GET", Path: regexp.MustCompile(compute + `disks/[^/]+$`), Action: "disks.get", Respond: missing},
		{Method: "PUT", Path: regexp.MustCompile(compute + `disks/[^/]+$`), Action: "disks.createOrUpdate", Respond: succeeded},
		{Method: "POST", Path: regexp.MustCompile(compute + `disks/[^/]+/beginGetAccess$`), Action: "disks.grantAccess", Respond: access},
		{Method: "PUT", Path: regexp.MustCompile(`^/disk$`), Respond: page},
		{Method: "POST", Path: regexp.MustCompile(compute + `disks/[^/]+/endGetAccess$`), Action: "disks.revokeAccess", Respond: none},
		{Method: "DELETE", Path: regexp.MustCompile(compute + `disks/[^/]+$`), Action: "disks.delete", Respond: none},
		{Method: "GET", Path: regexp.MustCompile(compute + `virtualMachineScaleSets/[^/]+$`), Action: "virtualMachineScaleSets.get", Respond: missing},
		{Method: "PUT", Path: regexp.MustCompile(compute + `virtualMachineScaleSets/[^/]+$`), Action: "virtualMachineScaleSets.createOrUpdate", Respond: succeeded},
	}
	recorder := &publish.RESTRecorder{Calls: calls, Routes: routes}
	return NewClients(subscription, noCredential{}, policy.ClientOptions{
		Cloud: cloudOf(location), Transport: sender{recorder}, Retry: policy.RetryOptions{MaxRetries: -1},
	})
}

// pagesHost is a placeholder for the host of the upload URL.
const pagesHost = "upload.invalid"
