package configure

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/render"
)

// maxKeyFile is far more than the size of a private key.
const maxKeyFile = 64 << 10

// readSettings reads the references of the server block, by the names of their files.
func readSettings(ctx context.Context, product server.Product, reader reference.Reader, s *node.Server) (map[string]reference.Secret, error) {
	files := map[string]reference.Secret{}
	if product.ID == "vault" {
		files[render.ConsulTokenFile] = reference.Secret{} // every client of Consul in the server fails without the file
	}
	var errs []error
	s.Top().Walk(func(_ *settings.Block, v *settings.Value) {
		if !v.Reference {
			return
		}
		content, err := readSetting(ctx, reader, v)
		if err != nil {
			errs = append(errs, fmt.Errorf("server: %s: %w", v.Name, err))
		}
		files[render.SettingFile(v)] = content
	})
	// The server would ignore this mistake, and connect without a certificate.
	consul := s.Top().Block(settings.Consul)
	if cert, key := consul.Get("tls_cert_file"), consul.Get("tls_key_file"); cert != nil && key != nil && errs == nil {
		if _, err := tls.X509KeyPair(files[render.SettingFile(cert)].Reveal(), files[render.SettingFile(key)].Reveal()); err != nil {
			errs = append(errs, fmt.Errorf("server: %s is not the key of tls_cert_file", key.Name))
		}
	}
	return files, errors.Join(errs...)
}

func readSetting(ctx context.Context, reader reference.Reader, v *settings.Value) (reference.Secret, error) {
	from := reference.Reference(v.Text())
	switch {
	case !v.Secret:
		content, err := reader.Certificates(ctx, from)
		return reference.NewSecret(content), err
	case v.Key == "token":
		return reader.Line(ctx, from)
	}
	content, err := reader.Read(ctx, from, maxKeyFile)
	if err == nil {
		content, err = text.UTF8(content)
	}
	return reference.NewSecret(content), err
}
