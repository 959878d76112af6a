package azure

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/streaming"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/to"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/bloberror"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

// Bucket is a container in Azure Blob Storage. A small blob is written in one request, a larger one in blocks, which
// are invisible until they are committed; Azure deletes uncommitted ones after a week.
type Bucket struct {
	SinkName string
	Client   *container.Client
	Prefix   string // of the names; empty, or ends with a slash
	PartSize int    // 0: 8 MiB, which allows archives up to 390 GiB
}

// Name implements [objectstore.Store].
func (a *Bucket) Name() string { return a.SinkName }

// storeError describes an error of the SDK.
func storeError(err error) error {
	described := describe(err, "grant the managed identity the role Storage Blob Data Contributor on the container", "create the container; hostcheck does not")
	switch {
	case bloberror.HasCode(err, bloberror.BlobNotFound):
		return objectstore.ErrNotFound
	case bloberror.HasCode(err, bloberror.BlobAlreadyExists, bloberror.ConditionNotMet):
		return fmt.Errorf("%w: %w", objectstore.ErrExists, described)
	case bloberror.HasCode(err, bloberror.BlobImmutableDueToPolicy, "BlobImmutableDueToLegalHold"):
		return fmt.Errorf("%w: %w", objectstore.ErrRetained, described)
	}
	return described
}

type upload struct {
	blob   *blockblob.Client
	ctx    context.Context //nolint:containedctx // For the lifetime of one upload.
	size   int
	part   []byte
	blocks []string
}

func (a *Bucket) blob(name string) *blockblob.Client {
	return a.Client.NewBlockBlobClient(a.Prefix + name)
}

// Create implements [objectstore.Store].
func (a *Bucket) Create(ctx context.Context, name string) (objectstore.Upload, error) {
	return &upload{blob: a.blob(name), ctx: ctx, size: a.PartSize}, nil
}

func (u *upload) Write(p []byte) (int, error) {
	return objectstore.WriteParts(&u.part, u.size, p, u.send)
}

func (u *upload) send() error {
	id := base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "%08d", len(u.blocks)))
	if _, err := u.blob.StageBlock(u.ctx, id, body(u.part), nil); err != nil {
		return storeError(err)
	}
	u.blocks, u.part = append(u.blocks, id), u.part[:0]
	return nil
}

func body(content []byte) io.ReadSeekCloser { return streaming.NopCloser(bytes.NewReader(content)) }

var blobHeaders = &blob.HTTPHeaders{BlobContentType: to.Ptr(objectstore.ContentType)}

// Commit implements [objectstore.Upload].
func (u *upload) Commit() error {
	if len(u.blocks) == 0 {
		_, err := u.blob.Upload(u.ctx, body(u.part), &blockblob.UploadOptions{HTTPHeaders: blobHeaders})
		return storeError(err)
	}
	if len(u.part) > 0 {
		if err := u.send(); err != nil {
			return err
		}
	}
	if _, err := u.blob.CommitBlockList(u.ctx, u.blocks, &blockblob.CommitBlockListOptions{HTTPHeaders: blobHeaders}); err != nil {
		return fmt.Errorf("cannot complete the upload: %w", storeError(err))
	}
	return nil
}

// Abort implements [objectstore.Upload]. Uncommitted blocks are invisible and expire.
func (u *upload) Abort() {}

// PutNew implements [objectstore.Bucket].
func (a *Bucket) PutNew(ctx context.Context, name string, content []byte) error {
	_, err := a.blob(name).Upload(ctx, body(content), &blockblob.UploadOptions{
		HTTPHeaders:      blobHeaders,
		AccessConditions: &blob.AccessConditions{ModifiedAccessConditions: &blob.ModifiedAccessConditions{IfNoneMatch: to.Ptr(azcore.ETagAny)}},
	})
	return storeError(err)
}

// Folder implements [objectstore.Store].
func (a *Bucket) Folder(name string) objectstore.Store {
	folder := *a
	folder.Prefix += name + "/"
	return &folder
}

// Folders implements [objectstore.Store].
func (a *Bucket) Folders(ctx context.Context) ([]string, error) {
	_, folders, err := a.list(ctx)
	return folders, err
}

// List implements [objectstore.Store].
func (a *Bucket) List(ctx context.Context) ([]objectstore.Object, error) {
	objects, _, err := a.list(ctx)
	return objects, err
}

func (a *Bucket) list(ctx context.Context) (objects []objectstore.Object, folders []string, _ error) {
	pages := a.Client.NewListBlobsHierarchyPager("/", &container.ListBlobsHierarchyOptions{Prefix: &a.Prefix})
	for pages.More() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, nil, storeError(err)
		}
		for _, p := range page.Segment.BlobPrefixes {
			folders = append(folders, objectstore.FolderName(a.Prefix, *p.Name))
		}
		for _, b := range page.Segment.BlobItems {
			o := objectstore.Object{Name: strings.TrimPrefix(*b.Name, a.Prefix), Size: *b.Properties.ContentLength}
			if b.Properties.LastModified != nil {
				o.Modified = *b.Properties.LastModified
			}
			objects = append(objects, o)
		}
	}
	return objects, folders, nil
}

// Open implements [objectstore.Store].
func (a *Bucket) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	response, err := a.blob(name).DownloadStream(ctx, nil)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, storeError(err))
	}
	return response.Body, nil
}

// Remove implements [objectstore.Store].
func (a *Bucket) Remove(ctx context.Context, name string) error {
	_, err := a.blob(name).Delete(ctx, nil)
	if err = storeError(err); errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	return err
}
