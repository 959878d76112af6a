package configure

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/certificates"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/catalogue/settings"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/node/render"
)

// inputs are the values of the references in node.hcl.
type inputs struct {
	material reference.Material
	// materialErr is why the TLS material could not be read.
	materialErr error
	// notRenewed is why the issuer has not replaced the certificate in use, which is still valid.
	notRenewed error
	// listenerErr is why the listener for clients lacks the certificate that it should have.
	listenerErr error
	seal        map[string]reference.Secret // by the name of its file
	settings    map[string]reference.Secret // of the server block, by the name of its file
	license     reference.Secret
	leaders     []node.Leader
	logsCA      []byte
	telemetry   node.Telemetry
}

// readTimeout is for all references. The unit has a minute and a half, and the search for node.hcl may need a third of it.
const readTimeout = 40 * time.Second

// inputReader reads the references of node.hcl, for a run or a renewal.
type inputReader struct {
	product     server.Product
	reader      reference.Reader
	certificate nodeCertificate
	listener    *clientListener
}

// newInputReader needs the trial only in the mode [trying].
func newInputReader(o Options, m mode, trial *trialRun) inputReader {
	return inputReader{
		product: o.Server,
		reader:  o.reader(),
		certificate: nodeCertificate{
			root: o.Root, log: o.Log, now: o.Now, mode: m, trial: trial, issue: o.Issue,
			store: keyringStore{o.Root, o.Log}, servers: ownServers{o.Root, o.Server, o.Baked.APIPort},
		},
		listener: &clientListener{
			root: o.Root, log: o.Log, now: o.Now, mode: m, issue: o.Issue,
			directory: filepath.Join(o.Root, render.SettingsDirectory(o.Server)),
		},
	}
}

// read reads all references and reports all errors together.
func (r inputReader) read(ctx context.Context, config *node.Config, own addresses) (inputs, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	var in inputs
	reader := r.reader
	material, notRenewed, err := r.certificate.material(ctx, reader, config, own)
	errs := []error{err}
	in.material, in.notRenewed, in.materialErr = material, notRenewed, err
	reader = reader.WithCAs(material.CA)
	if pair, err := tls.X509KeyPair(material.Cert, material.Key.Reveal()); err == nil {
		reader.Certificate = []tls.Certificate{pair}
	}

	in.seal = map[string]reference.Secret{}
	for _, seal := range config.Seal.All() {
		for _, f := range seal.Files {
			if in.seal[seal.FileName(f.Option)], err = reader.SealFile(ctx, f); err != nil {
				errs = append(errs, ofSeal(*seal, err))
			}
		}
		errs = append(errs, ofSeal(*seal, in.checkSealPair(*seal)))
	}
	in.settings, err = readSettings(ctx, r.product, reader, config.Server)
	errs = append(errs, err)
	if config.License != nil {
		if in.license, err = reader.License(ctx, config.License.Key); err != nil {
			errs = append(errs, err)
		}
	}
	// pem reads the certificates of an optional key, and returns "" without it.
	pem := func(key string, from node.Reference) string {
		if from == "" {
			return ""
		}
		certs, err := reader.Certificates(ctx, from)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", key, err))
		}
		return string(certs)
	}
	for _, l := range config.Join.Leaders {
		l.CA, l.CAFrom = pem("leader "+l.Address, l.CAFrom), ""
		in.leaders = append(in.leaders, l)
	}
	if logs := config.Logs; logs != nil {
		in.logsCA = material.CA
		if logs.CA != "" {
			in.logsCA = []byte(pem("logs: ca", logs.CA))
		}
	}
	t := config.Telemetry
	t.ClientCA, t.ClientCAFrom = pem("telemetry: client_ca", t.ClientCAFrom), ""
	t.OTLPCA, t.OTLPCAFrom = pem("telemetry: otlp_ca", t.OTLPCAFrom), ""
	t.BasicAuth = map[string]string{}
	for _, user := range slices.Sorted(maps.Keys(config.Telemetry.BasicAuth)) {
		if t.BasicAuth[user], err = reader.Bcrypt(ctx, user, config.Telemetry.BasicAuth[user]); err != nil {
			errs = append(errs, fmt.Errorf("telemetry: basic_auth: %s: %w", user, err))
		}
	}
	in.telemetry = t
	if in.materialErr == nil { // It comes last, because an order may take all the time that is left.
		r.listener.read(ctx, reader, config.ClientListener, &in)
	}
	return in, errors.Join(errs...)
}

// ofSeal says in an error which of two seals is meant.
func ofSeal(seal node.Seal, err error) error {
	if err != nil && seal.Disabled {
		return fmt.Errorf("disabled %w", err)
	}
	return err
}

// expires returns when the node's certificate expires.
func (in inputs) expires() time.Time {
	certs, err := certificates.Parse(in.material.Cert)
	if err != nil {
		return time.Time{} // checkRenewed has refused it
	}
	return certs[0].NotAfter
}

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
