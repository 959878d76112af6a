package configure

import (
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/node"
)

// ServerConfig is the former signature of [RenderServerConfig]. It remains until its last users have followed.
func ServerConfig(p server.Product, id node.Identity, seal node.Seal, baked Baked) []byte {
	return RenderServerConfig(p, node.Config{Identity: id, Seal: seal}, baked)
}
