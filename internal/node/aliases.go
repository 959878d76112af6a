package node

import (
	"github.com/strongroom/strongroom/internal/base/fetch"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// These names have moved to the packages reference and fetch. They remain until their last users have followed.
type (
	Fetcher       = fetch.Fetcher
	Material      = reference.Material
	Reader        = reference.Reader
	Secret        = reference.Secret
	TLSReferences = reference.TLS
)

// These functions have moved to the package reference.
var (
	CheckClient     = reference.CheckClient
	CheckTLS        = reference.CheckTLS
	ConfigServerCAs = reference.ConfigServerCAs
	NewSecret       = reference.NewSecret
	ReadToken       = reference.ReadToken
)
