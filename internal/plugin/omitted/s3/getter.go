// Package s3 leaves go-getter's download from Amazon S3 out of imagebuild. go.work explains why.
package s3

import (
	"time"

	getter "github.com/hashicorp/go-getter/v2"
)

// Getter lets Packer's SDK compile. It cannot be used, and a test checks that imagebuild links nothing that calls it.
type Getter struct {
	getter.Getter
	Timeout time.Duration
}
