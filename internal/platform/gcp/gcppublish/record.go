package gcppublish

import (
	"context"
	"net/http"
	"path"
	"regexp"

	"google.golang.org/api/compute/v1"
	"google.golang.org/api/googleapi"

	"github.com/strongroom/strongroom/internal/platform/publish"
)

// Recording returns clients for a dry run, which record calls instead of sending them. They simulate a project without existing resources.
func Recording(ctx context.Context, calls *publish.Calls) (Clients, error) {
	missing := func(*http.Request, int) (int, http.Header, any) {
		return http.StatusNotFound, nil, map[string]any{"error": googleapi.Error{Code: http.StatusNotFound, Message: "not found"}}
	}
	// The first request is before the image is created, later ones are after.
	made := func(r *http.Request, nth int) (int, http.Header, any) {
		if nth == 0 {
			return missing(r, nth)
		}
		return http.StatusOK, nil, compute.Image{Name: path.Base(r.URL.Path), Status: ready, SelfLink: "https://" + r.URL.Host + r.URL.Path}
	}
	operation := func(*http.Request, int) (int, http.Header, any) {
		return http.StatusOK, nil, compute.Operation{Name: "${operation}", Status: done}
	}
	ok := func(*http.Request, int) (int, http.Header, any) { return http.StatusOK, nil, map[string]any{} }
	// Large disks are uploaded in parts to the URL in the first response. The parts are not recorded.
	const pieces = "/upload/dry-run"
	upload := func(r *http.Request, _ int) (int, http.Header, any) {
		return http.StatusOK, http.Header{"Location": {"https://" + r.URL.Host + pieces}}, map[string]any{}
	}
	routes := []publish.Route{
		{Method: "GET", Path: regexp.MustCompile(`/global/images/[^/]+$`), Action: "images.get", Respond: made},
		{Method: "POST", Path: regexp.MustCompile(`^/upload/storage/v1/b/[^/]+/o$`), Action: "objects.insert", Respond: upload},
		{Method: "POST", Path: regexp.MustCompile(`^` + pieces + `$`), Respond: ok},
		{Method: "POST", Path: regexp.MustCompile(`/global/images$`), Action: "images.insert", Respond: operation},
		{Method: "DELETE", Path: regexp.MustCompile(`^/storage/v1/b/[^/]+/o/`), Action: "objects.delete", Respond: ok},
		{Method: "GET", Path: regexp.MustCompile(`/global/instanceTemplates/[^/]+$`), Action: "instanceTemplates.get", Respond: missing},
		{Method: "POST", Path: regexp.MustCompile(`/global/instanceTemplates$`), Action: "instanceTemplates.insert", Respond: operation},
	}
	return NewClients(ctx, &http.Client{Transport: &publish.RESTRecorder{Calls: calls, Routes: routes}}, "")
}
