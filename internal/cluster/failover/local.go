package failover

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"path"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
	"github.com/strongroom/strongroom/internal/vault/config"
)

const (
	// serverLeaseTime is the default of both lease times in Vault and OpenBao.
	serverLeaseTime = 768 * 60 * 60
	connectTimeout  = 3 * time.Second
)

// Local describes the node on which it is called. settings are those of its server; nil: they are unknown.
func Local(product server.Product, settings *config.Settings) Node {
	n := Node{Server: product, Connect: connect, Owns: func(path string) bool { return sameOwner(path, product.Audit) }}
	if settings == nil {
		return n
	}
	text := func(name string) string {
		if values := settings.Values(name); len(values) > 0 {
			return values[len(values)-1].Text
		}
		return ""
	}
	seconds := func(name string) int64 {
		if amount, ok := config.Amount(text(name)); ok && amount > 0 {
			return int64(amount)
		}
		return serverLeaseTime
	}
	if product.ID == "openbao" {
		n.Declared = auditdevice.DeclaredIn(settings)
	}
	n.Leases = LeaseTimes{Default: seconds("default_lease_ttl"), Max: seconds("max_lease_ttl")}
	n.Plugins = func(ctx context.Context) (map[string]string, error) { return digests(ctx, text("plugin_directory")) }
	return n
}

// digests returns the SHA-256 of each file below a directory.
func digests(ctx context.Context, directory string) (map[string]string, error) {
	sums := map[string]string{}
	if directory == "" {
		return sums, nil
	}
	tree := os.DirFS(directory)
	return sums, fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		if sum, ok := host.VerifiedDigest(path.Join(directory, name)); ok {
			sums[name] = sum
			return nil
		}
		f, err := tree.Open(name)
		if err != nil {
			return err
		}
		defer f.Close()
		sums[name], _, err = digest.Of(ctx, f)
		return err
	})
}

// connect opens a connection and sends nothing. For UDP, that shows only that there is a route.
func connect(ctx context.Context, network, address string) error {
	conn, err := (&net.Dialer{Timeout: connectTimeout}).DialContext(ctx, network, address)
	if err == nil {
		return conn.Close()
	}
	if strings.HasPrefix(network, "unix") && errors.Is(err, fs.ErrPermission) {
		return nil // the socket exists, and the server has other permissions than the agent
	}
	return err
}
