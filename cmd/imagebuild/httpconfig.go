package main

import (
	"net/http"
	"path/filepath"

	promconfig "github.com/prometheus/common/config"

	"github.com/strongroom/strongroom/internal/base/text"
)

// httpTransport returns the transport that a file in the format of Prometheus' http_config describes.
func httpTransport(file string) (http.RoundTripper, error) {
	content, err := text.ReadFile(file)
	if err != nil {
		return nil, err
	}
	config, err := promconfig.LoadHTTPConfig(string(content))
	if err != nil {
		return nil, err
	}
	config.SetDirectory(filepath.Dir(file))
	for _, name := range namedFiles(config) { // the library reads them whole
		if err := text.CheckSize(name); err != nil {
			return nil, err
		}
	}
	return promconfig.NewRoundTripperFromConfig(*config, "imagebuild")
}

// namedFiles lists the files that a configuration refers to. Those that it does not set are empty.
func namedFiles(c *promconfig.HTTPClientConfig) []string {
	names := []string{c.BearerTokenFile, c.TLSConfig.CAFile, c.TLSConfig.CertFile, c.TLSConfig.KeyFile}
	if a := c.BasicAuth; a != nil {
		names = append(names, a.UsernameFile, a.PasswordFile)
	}
	if a := c.Authorization; a != nil {
		names = append(names, a.CredentialsFile)
	}
	if a := c.OAuth2; a != nil {
		names = append(names, a.ClientSecretFile, a.ClientCertificateKeyFile, a.TLSConfig.CAFile, a.TLSConfig.CertFile, a.TLSConfig.KeyFile)
	}
	if c.HTTPHeaders != nil {
		for _, h := range c.HTTPHeaders.Headers {
			names = append(names, h.Files...)
		}
	}
	return names
}
