//go:build slow

package twoyears

import (
	"net/http"
	"strings"

	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/testkit/certtest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

func (containerLab) host() string { return network.HostName }

func (l containerLab) startKeyService() *keyService {
	ca := certtest.NewCA(l.t, always)
	config := servertest.Config{CA: ca.PEM}
	config.Cert, config.Key = ca.Issue(always, "127.0.0.1", l.host())
	server := servertest.Start(l.t, servertest.Program(l.t), &config)
	server.Activate(l.t)
	server.TransitKey(l.t, "prod")
	return &keyService{
		address: strings.Replace(server.URL, "127.0.0.1", l.host(), 1),
		ca:      ca.PEM,
		issueToken: func() string {
			var answer struct {
				Auth struct {
					Token string `json:"client_token"`
				}
			}
			server.Write(l.t, "auth/token/create", object{}, &answer)
			return answer.Auth.Token
		},
		decrypt: func(ciphertext []byte) ([]byte, error) {
			var answer struct{ Data struct{ Plaintext []byte } }
			err := server.Try(http.MethodPut, "transit/decrypt/prod", object{"ciphertext": string(ciphertext)}, &answer)
			return answer.Data.Plaintext, err
		},
	}
}
