package aws

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/names"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
)

// Bucket is a bucket in Amazon S3 or a compatible store. A small object is written in one request, a larger one by a
// multipart upload, which is invisible until it is completed.
type Bucket struct {
	SinkName     string
	Client       *s3.Client // from [NewS3Client]
	Bucket       string
	Prefix       string // of the keys; empty, or ends with a slash
	StorageClass types.StorageClass
	PartSize     int // 0: 8 MiB, which allows archives up to 78 GiB
}

// NewS3Client returns a client whose writes have an MD5 checksum. Buckets with Object Lock require a checksum, and this
// is the only one that all compatible stores know: some refuse the SDK's default, CRC32 in a trailer.
func NewS3Client(o s3.Options) *s3.Client {
	o.RequestChecksumCalculation = sdk.RequestChecksumCalculationWhenRequired
	o.ResponseChecksumValidation = sdk.ResponseChecksumValidationWhenRequired
	o.APIOptions = append(o.APIOptions, smithyhttp.AddContentChecksumMiddleware, leaveAcceptEncodingUnsigned)
	return s3.New(o)
}

// leaveAcceptEncodingUnsigned makes an S3 client set that header after it has signed a request. Google's front end and some
// proxies change the header before the store checks the signature, and no store requires that it is signed.
func leaveAcceptEncodingUnsigned(stack *middleware.Stack) error {
	setHeader, err := stack.Finalize.Remove("DisableAcceptEncodingGzip")
	if err != nil {
		return err
	}
	return stack.Finalize.Insert(setHeader, "Signing", middleware.After)
}

// Name implements [objectstore.Store].
func (s *Bucket) Name() string { return s.SinkName }

// storeError describes an error of the SDK.
func storeError(err error) error {
	denied := "grant the role or the access key the permissions that imagebuild help backup-permissions lists"
	if response, ok := errors.AsType[smithy.APIError](err); ok {
		switch response.ErrorCode() {
		case "NoSuchKey":
			return objectstore.ErrNotFound
		case "PreconditionFailed", "ConditionalRequestConflict":
			return fmt.Errorf("%w: %s", objectstore.ErrExists, response.ErrorCode())
		case "InvalidObjectState":
			denied = "set a storage_class whose objects can be read at once, such as STANDARD_IA or GLACIER_IR"
		case "InvalidAccessKeyId", "XAdminUserNotFound": // versitygw sends the second with the status 404.
			return hints.With(describe(err, "", ""), "the store does not know the access key: check it, and the sink's endpoint")
		case "PermanentRedirect", "AuthorizationHeaderMalformed":
			return hints.With(describe(err, "", ""), regionHint(err))
		}
		if strings.Contains(strings.ToLower(response.ErrorMessage()), "object lock") {
			return fmt.Errorf("%w: %s", objectstore.ErrRetained, response.ErrorMessage())
		}
	}
	return describe(err, denied, "create the bucket; hostcheck does not")
}

// regionHint names the bucket's region if the store has sent it.
func regionHint(err error) string {
	if failure, ok := errors.AsType[*smithyhttp.ResponseError](err); ok {
		if region := failure.Response.Header.Get("X-Amz-Bucket-Region"); names.IsName(region) {
			return fmt.Sprintf("the bucket is in the region %s: set region in the sink, and correct any endpoint", region)
		}
	}
	return "the bucket is in another region or at another endpoint: set region or endpoint in the sink"
}

// CheckWrite implements [objectstore.WriteChecker]. It begins an upload and aborts it, which leaves nothing that Object Lock
// could retain.
func (s *Bucket) CheckWrite(ctx context.Context) error {
	u := &upload{s: s, ctx: ctx, key: s.Prefix + "strongroom-write-check"}
	err := u.begin()
	if failure, ok := errors.AsType[*smithyhttp.ResponseError](err); ok && failure.HTTPStatusCode() == http.StatusForbidden {
		return storeError(err)
	}
	if err := u.abort(); err != nil {
		return hints.With(fmt.Errorf("%w (%s): %w", objectstore.ErrNotAborted, u.key, err),
			"allow s3:AbortMultipartUpload for the key, or let a lifecycle rule of the bucket remove incomplete uploads")
	}
	return nil
}

// upload buffers one part.
type upload struct {
	s     *Bucket
	ctx   context.Context //nolint:containedctx // For the lifetime of one upload.
	key   string
	part  []byte  // bytes that are not sent yet
	id    *string // of the multipart upload; nil: not started
	parts []types.CompletedPart
}

// Create implements [objectstore.Store].
func (s *Bucket) Create(ctx context.Context, name string) (objectstore.Upload, error) {
	return &upload{s: s, ctx: ctx, key: s.Prefix + name}, nil
}

func (u *upload) Write(p []byte) (int, error) {
	return objectstore.WriteParts(&u.part, u.s.PartSize, p, u.send)
}

// begin starts the multipart upload, and returns the SDK's error.
func (u *upload) begin() error {
	begun, err := u.s.Client.CreateMultipartUpload(u.ctx, &s3.CreateMultipartUploadInput{
		Bucket: &u.s.Bucket, Key: &u.key, ContentType: sdk.String(objectstore.ContentType), StorageClass: u.s.StorageClass,
	})
	if err != nil {
		return err
	}
	u.id = begun.UploadId
	return nil
}

// send uploads part. The first call starts the multipart upload.
func (u *upload) send() error {
	if u.id == nil {
		if err := u.begin(); err != nil {
			return fmt.Errorf("cannot start the upload: %w", storeError(err))
		}
	}
	number := int32(len(u.parts) + 1)
	sent, err := u.s.Client.UploadPart(u.ctx, &s3.UploadPartInput{
		Bucket: &u.s.Bucket, Key: &u.key, UploadId: u.id, PartNumber: &number, Body: bytes.NewReader(u.part),
	})
	if err != nil {
		return fmt.Errorf("part %d: %w", number, storeError(err))
	}
	u.parts = append(u.parts, types.CompletedPart{ETag: sent.ETag, PartNumber: &number})
	u.part = u.part[:0]
	return nil
}

// Commit implements [objectstore.Upload].
func (u *upload) Commit() error {
	if u.id == nil {
		return u.s.put(u.ctx, &s3.PutObjectInput{Key: &u.key, StorageClass: u.s.StorageClass}, u.part)
	}
	if len(u.part) > 0 {
		if err := u.send(); err != nil {
			return err
		}
	}
	_, err := u.s.Client.CompleteMultipartUpload(u.ctx, &s3.CompleteMultipartUploadInput{
		Bucket: &u.s.Bucket, Key: &u.key, UploadId: u.id, MultipartUpload: &types.CompletedMultipartUpload{Parts: u.parts},
	})
	if err != nil {
		return fmt.Errorf("cannot complete the upload: %w", storeError(err))
	}
	u.id = nil
	return nil
}

// Abort implements [objectstore.Upload].
func (u *upload) Abort() {
	_ = u.abort() // The caller reports why the upload has failed.
}

func (u *upload) abort() error {
	if u.id == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(u.ctx), objectstore.MaxAbort)
	defer cancel()
	if _, err := u.s.Client.AbortMultipartUpload(ctx, &s3.AbortMultipartUploadInput{Bucket: &u.s.Bucket, Key: &u.key, UploadId: u.id}); err != nil {
		return storeError(err)
	}
	u.id = nil
	return nil
}

func (s *Bucket) put(ctx context.Context, in *s3.PutObjectInput, content []byte) error {
	in.Bucket, in.ContentType, in.Body = &s.Bucket, sdk.String(objectstore.ContentType), bytes.NewReader(content)
	_, err := s.Client.PutObject(ctx, in)
	return storeError(err)
}

// PutNew implements [objectstore.Bucket].
func (s *Bucket) PutNew(ctx context.Context, name string, content []byte) error {
	return s.put(ctx, &s3.PutObjectInput{Key: sdk.String(s.Prefix + name), IfNoneMatch: sdk.String("*")}, content)
}

// Folder implements [objectstore.Store].
func (s *Bucket) Folder(name string) objectstore.Store {
	folder := *s
	folder.Prefix += name + "/"
	return &folder
}

// Folders implements [objectstore.Store].
func (s *Bucket) Folders(ctx context.Context) ([]string, error) {
	_, folders, err := s.list(ctx)
	return folders, err
}

// List implements [objectstore.Store].
func (s *Bucket) List(ctx context.Context) ([]objectstore.Object, error) {
	objects, _, err := s.list(ctx)
	return objects, err
}

func (s *Bucket) list(ctx context.Context) (objects []objectstore.Object, folders []string, _ error) {
	pages := s3.NewListObjectsV2Paginator(s.Client, &s3.ListObjectsV2Input{Bucket: &s.Bucket, Prefix: &s.Prefix, Delimiter: sdk.String("/")})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, nil, storeError(err)
		}
		for _, p := range page.CommonPrefixes {
			folders = append(folders, objectstore.FolderName(s.Prefix, sdk.ToString(p.Prefix)))
		}
		for _, o := range page.Contents {
			name := strings.TrimPrefix(sdk.ToString(o.Key), s.Prefix)
			objects = append(objects, objectstore.Object{Name: name, Size: sdk.ToInt64(o.Size), Modified: sdk.ToTime(o.LastModified)})
		}
	}
	return objects, folders, nil
}

// Open implements [objectstore.Store].
func (s *Bucket) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	response, err := s.Client.GetObject(ctx, &s3.GetObjectInput{Bucket: &s.Bucket, Key: sdk.String(s.Prefix + name)})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, storeError(err))
	}
	return response.Body, nil
}

// Remove implements [objectstore.Store]. In a bucket with versions, Object Lock included, the store keeps the object as
// an old version.
func (s *Bucket) Remove(ctx context.Context, name string) error {
	_, err := s.Client.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &s.Bucket, Key: sdk.String(s.Prefix + name)})
	if err = storeError(err); errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	return err
}
