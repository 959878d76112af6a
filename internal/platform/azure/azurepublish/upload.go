package azurepublish

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/streaming"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/pageblob"
	"golang.org/x/sync/errgroup"
)

const (
	pageSize = 4 << 20 // maximum size of a request
	uploads  = 8       // concurrent requests, with 32 MiB of memory
)

var zeroPages [pageSize]byte

// upload uploads all pages with data to a URL. Errors do not contain the URL, because it gives write access.
func upload(ctx context.Context, disk *os.File, size int64, target string, options *pageblob.ClientOptions) error {
	client, err := pageblob.NewClientWithNoCredential(target, options)
	if err != nil {
		return errors.New("invalid upload URL from Azure")
	}
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(uploads)
	for at := int64(0); at < size && groupCtx.Err() == nil; at += pageSize {
		part := make([]byte, min(pageSize, size-at))
		if _, err := disk.ReadAt(part, at); err != nil {
			return errors.Join(err, group.Wait())
		}
		if bytes.Equal(part, zeroPages[:len(part)]) {
			continue
		}
		group.Go(func() error {
			_, err := client.UploadPages(groupCtx, streaming.NopCloser(bytes.NewReader(part)), blob.HTTPRange{Offset: at, Count: int64(len(part))},
				&pageblob.UploadPagesOptions{TransactionalValidation: blob.TransferValidationTypeComputeCRC64()})
			return err
		})
	}
	return hidden(errors.Join(group.Wait(), ctx.Err()), target)
}

// hidden redacts the query of the URL in an error, because it has the access token.
func hidden(err error, target string) error {
	if err == nil {
		return nil
	}
	text := err.Error()
	if u, parse := url.Parse(target); parse == nil && u.RawQuery != "" {
		text = strings.ReplaceAll(text, u.RawQuery, "[redacted]")
		for _, secret := range u.Query()["sig"] {
			text = strings.ReplaceAll(strings.ReplaceAll(text, url.QueryEscape(secret), "[redacted]"), secret, "[redacted]")
		}
	}
	return errors.New(text)
}

// vhdFooter is the last sector of a fixed VHD.
const vhdFooter = 512

// openVHD opens a fixed VHD and returns its size with the footer.
func openVHD(path string) (*os.File, int64, error) {
	disk, err := os.Open(path)
	if err != nil {
		return nil, 0, err
	}
	st, err := disk.Stat()
	if err == nil {
		footer := make([]byte, len("conectix"))
		if _, e := disk.ReadAt(footer, max(0, st.Size()-vhdFooter)); e != nil && !errors.Is(e, io.EOF) {
			err = e
		} else if string(footer) != "conectix" || (st.Size()-vhdFooter)%(1<<20) != 0 {
			err = fmt.Errorf("%s is not a fixed VHD with a size that is a multiple of 1 MiB", path)
		}
	}
	if err != nil {
		return nil, 0, errors.Join(err, disk.Close())
	}
	return disk, st.Size(), nil
}
