package node

import (
	"context"
	"net/url"

	"github.com/strongroom/strongroom/internal/base/fetch"
)

// Fetcher is [fetch.Fetcher].
type Fetcher = fetch.Fetcher

// ParseHTTPS is [fetch.ParseHTTPS].
func ParseHTTPS(rawURL string) (*url.URL, error) { return fetch.ParseHTTPS(rawURL) }

// ExplainTLS is [fetch.ExplainTLS].
func ExplainTLS(err error) error { return fetch.ExplainTLS(err) }

// Temporary is [fetch.Temporary].
func Temporary(err error) error { return fetch.Temporary(err) }

// Retry is [fetch.Retry].
func Retry(ctx context.Context, onRetry func(error), attempt func(context.Context) error) error {
	return fetch.Retry(ctx, onRetry, attempt)
}

func redactedURL(u *url.URL) string { return fetch.Redacted(u) }
