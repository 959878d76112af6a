package gcp

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/api/googleapi"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

// Bucket is a bucket in Google Cloud Storage (JSON API v1). A small object is written in one request, a larger one by a
// resumable upload; neither is visible before it is complete.
type Bucket struct {
	SinkName string
	Client   *Client
	Endpoint string // https://storage.googleapis.com
	Bucket   string
	Prefix   string // of the names; empty, or ends with a slash
	PartSize int    // a multiple of 256 KiB; 0: 8 MiB
}

// Name implements [objectstore.Store].
func (g *Bucket) Name() string { return g.SinkName }

// storeError describes an error. Its status does not tell a missing bucket from a missing object.
func storeError(err error) error {
	described := describe(err, "grant the instance's service account storage.objects.create, get, list and delete on the bucket, and the instance the scope devstorage.read_write or cloud-platform",
		"check the name of the bucket; hostcheck does not create it")
	var response *googleapi.Error
	if !errors.As(err, &response) {
		return described
	}
	switch {
	case response.Code == http.StatusNotFound:
		return fmt.Errorf("%w: %w", objectstore.ErrNotFound, described)
	case response.Code == http.StatusPreconditionFailed:
		return fmt.Errorf("%w: %w", objectstore.ErrExists, described)
	case slices.ContainsFunc(response.Errors, func(e googleapi.ErrorItem) bool {
		return e.Reason == "retentionPolicyNotMet" || e.Reason == "objectUnderActiveHold"
	}):
		return fmt.Errorf("%w: %s", objectstore.ErrRetained, response.Message)
	}
	return described
}

func (g *Bucket) do(ctx context.Context, method, address string, header http.Header, body []byte) (*http.Response, error) {
	response, err := g.Client.Send(ctx, method, address, header, body)
	return response, storeError(err)
}

// address returns the URL of an object, or of the bucket's objects if name is empty. service is "", or "/upload" for
// writes.
func (g *Bucket) address(service, name string, query url.Values) string {
	out := g.Endpoint + service + "/storage/v1/b/" + url.PathEscape(g.Bucket) + "/o"
	if name != "" {
		out += "/" + url.PathEscape(g.Prefix+name)
	}
	return out + "?" + query.Encode()
}

type upload struct {
	g       *Bucket
	ctx     context.Context //nolint:containedctx // For the lifetime of one upload.
	name    string
	part    []byte // bytes that the store does not have yet
	sent    int64  // number of bytes that it has
	session string // URL of the resumable upload, which needs no credentials: a secret. Empty: not started
}

// Create implements [objectstore.Store].
func (g *Bucket) Create(ctx context.Context, name string) (objectstore.Upload, error) {
	return &upload{g: g, ctx: ctx, name: name}, nil
}

func (u *upload) Write(p []byte) (int, error) {
	return objectstore.WriteParts(&u.part, u.g.PartSize, p, func() error { return u.send(false) })
}

func (u *upload) begin() error {
	address := u.g.address("/upload", "", url.Values{"uploadType": {"resumable"}, "name": {u.g.Prefix + u.name}})
	response, err := u.g.do(u.ctx, http.MethodPost, address, http.Header{"X-Upload-Content-Type": {objectstore.ContentType}}, nil)
	if err != nil {
		return fmt.Errorf("cannot start the upload: %w", err)
	}
	response.Body.Close()
	session, err := response.Location()
	if err != nil {
		return errors.New("cannot start the upload: the response has no session URL")
	}
	// The token goes to the endpoint only, and a private endpoint may be the only one that the firewall admits.
	session.Scheme, session.Host = response.Request.URL.Scheme, response.Request.URL.Host
	u.session = session.String()
	return nil
}

// send uploads part.
func (u *upload) send(last bool) error {
	if u.session == "" {
		if err := u.begin(); err != nil {
			return err
		}
	}
	for len(u.part) > 0 {
		end, total := u.sent+int64(len(u.part)), "*"
		if last {
			total = strconv.FormatInt(end, 10)
		}
		header := http.Header{"Content-Range": {fmt.Sprintf("bytes %d-%d/%s", u.sent, end-1, total)}}
		response, err := u.g.do(u.ctx, http.MethodPut, u.session, header, u.part)
		if err != nil {
			return fmt.Errorf("cannot upload from byte %d: %w", u.sent, err)
		}
		response.Body.Close()
		if response.StatusCode != http.StatusPermanentRedirect {
			u.session = ""
			return nil
		}
		// The store may have accepted only the beginning.
		var stored int64 // position of the last byte that it has
		if _, err := fmt.Sscanf(response.Header.Get("Range"), "bytes=0-%d", &stored); err != nil || stored < u.sent || stored >= end {
			return fmt.Errorf("cannot upload from byte %d: the response has an invalid Range", u.sent)
		}
		u.part = u.part[:copy(u.part, u.part[stored+1-u.sent:])]
		u.sent = stored + 1
	}
	if last {
		return errors.New("the store has all parts, but has not completed the object")
	}
	return nil
}

// Commit implements [objectstore.Upload].
func (u *upload) Commit() error {
	if u.session != "" {
		return u.send(true)
	}
	return u.g.put(u.ctx, u.name, url.Values{}, u.part)
}

// Abort implements [objectstore.Upload].
func (u *upload) Abort() {
	if u.session == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(u.ctx), objectstore.MaxAbort)
	defer cancel()
	if response, err := u.g.do(ctx, http.MethodDelete, u.session, http.Header{}, nil); err == nil {
		response.Body.Close()
	}
	u.session = "" // the response to a cancelled upload is an error, 499
}

func (g *Bucket) put(ctx context.Context, name string, query url.Values, content []byte) error {
	query.Set("uploadType", "media")
	query.Set("name", g.Prefix+name)
	response, err := g.do(ctx, http.MethodPost, g.address("/upload", "", query), http.Header{"Content-Type": {objectstore.ContentType}}, content)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

// PutNew implements [objectstore.Bucket].
func (g *Bucket) PutNew(ctx context.Context, name string, content []byte) error {
	return g.put(ctx, name, url.Values{"ifGenerationMatch": {"0"}}, content)
}

// Folder implements [objectstore.Store].
func (g *Bucket) Folder(name string) objectstore.Store {
	folder := *g
	folder.Prefix += name + "/"
	return &folder
}

// Folders implements [objectstore.Store].
func (g *Bucket) Folders(ctx context.Context) ([]string, error) {
	_, folders, err := g.list(ctx)
	return folders, err
}

// List implements [objectstore.Store].
func (g *Bucket) List(ctx context.Context) ([]objectstore.Object, error) {
	objects, _, err := g.list(ctx)
	return objects, err
}

func (g *Bucket) list(ctx context.Context) (objects []objectstore.Object, folders []string, _ error) {
	query := url.Values{"prefix": {g.Prefix}, "delimiter": {"/"}, "fields": {"nextPageToken,prefixes,items(name,size,timeCreated)"}}
	for {
		response, err := g.do(ctx, http.MethodGet, g.address("", "", query), http.Header{}, nil)
		if err != nil {
			return nil, nil, err
		}
		var page struct {
			Next     string   `json:"nextPageToken"`
			Prefixes []string `json:"prefixes"`
			Items    []struct {
				Name    string    `json:"name"`
				Size    int64     `json:"size,string"`
				Created time.Time `json:"timeCreated"` // of this generation
			} `json:"items"`
		}
		err = json.NewDecoder(text.Limit(response.Body, text.MaxFile)).Decode(&page)
		response.Body.Close()
		if err != nil {
			return nil, nil, fmt.Errorf("cannot parse the listing: %w", err)
		}
		for _, p := range page.Prefixes {
			folders = append(folders, objectstore.FolderName(g.Prefix, p))
		}
		for _, o := range page.Items {
			objects = append(objects, objectstore.Object{Name: strings.TrimPrefix(o.Name, g.Prefix), Size: o.Size, Modified: o.Created})
		}
		if page.Next == "" {
			return objects, folders, nil
		}
		query.Set("pageToken", page.Next)
	}
}

// Open implements [objectstore.Store].
func (g *Bucket) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	response, err := g.do(ctx, http.MethodGet, g.address("", name, url.Values{"alt": {"media"}}), http.Header{}, nil)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return response.Body, nil
}

// Remove implements [objectstore.Store].
func (g *Bucket) Remove(ctx context.Context, name string) error {
	response, err := g.do(ctx, http.MethodDelete, g.address("", name, nil), http.Header{}, nil)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	return response.Body.Close()
}
