package issue

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"strings"
	"syscall"
	"time"

	"golang.org/x/crypto/acme"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/lazy"
)

// responder answers the requests of an ACME authority (challenge http-01). It answers for any token, because nodes that
// share a name and an account get each other's requests. An answer proves nothing for another account.
type responder struct{ account *acme.Client }

var tokenFormat = lazy.Regexp(`^[A-Za-z0-9_=-]{1,256}$`)

func (r responder) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	token, isChallenge := strings.CutPrefix(request.URL.Path, r.account.HTTP01ChallengePath(""))
	text, err := r.account.HTTP01ChallengeResponse(token)
	if !isChallenge || !tokenFormat().MatchString(token) || err != nil {
		http.NotFound(w, request)
		return
	}
	_, _ = io.WriteString(w, text)
}

// serve listens on port 80, to which authorities connect, until stop is called. The firewall allows firewall.acme_servers only.
func (r responder) serve() (stop func(), err error) {
	listener, err := net.Listen("tcp", ":80")
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return nil, hints.With(fmt.Errorf("port 80 is in use: %w", err), "stop the program that listens there: the authority validates the node's names on this port")
	case errors.Is(err, fs.ErrPermission):
		return nil, hints.With(err, "run it with CAP_NET_BIND_SERVICE")
	case err != nil:
		return nil, err
	}
	server := &http.Server{Handler: r, ReadTimeout: 5 * time.Second, WriteTimeout: 5 * time.Second, MaxHeaderBytes: 16 << 10}
	go func() { _ = server.Serve(listener) }() // returns when it is closed
	return func() { _ = server.Close() }, nil
}
