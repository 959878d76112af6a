package issue

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/acme"

	"github.com/strongroom/strongroom/internal/base/fetch"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/httpclient"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// authority is a certification authority with the protocol ACME.
type authority struct {
	node.ACMEIssuer
	api    *acme.Client
	reader reference.Reader
}

// order returns the certificate and its intermediates.
func (c Client) order(ctx context.Context, issuer node.ACMEIssuer, reader reference.Reader, names []string, csr []byte) (chain []*x509.Certificate, err error) {
	account, key, err := c.loadAccount(ctx, issuer, reader)
	if err != nil {
		return nil, err
	}
	if c.Now().Before(account.RetryAt) {
		return nil, fmt.Errorf("the authority has asked for no request before %s", account.RetryAt.UTC().Format(time.RFC3339))
	}
	a := authority{issuer, &acme.Client{
		Key: key, DirectoryURL: issuer.Directory, RetryBackoff: c.backoff(ctx, &account.RetryAt),
		HTTPClient: httpclient.New(&tls.Config{MinVersion: tls.VersionTLS12, RootCAs: reader.RootCAs}, requestTimeout, len(names)+1),
	}, reader}
	err = fetch.Retry(ctx, c.OnRetry, func(ctx context.Context) (err error) {
		chain, err = a.certificate(ctx, names, csr)
		return err
	})
	if c.Now().Before(account.RetryAt) {
		err = errors.Join(err, account.save())
	}
	return chain, err
}

func (a authority) certificate(ctx context.Context, names []string, csr []byte) ([]*x509.Certificate, error) {
	if _, err := a.api.Discover(ctx); err != nil {
		return nil, a.explain(err, "correct directory in node.hcl: on step-ca it is https://HOST/acme/NAME/directory, on Vault and OpenBao https://HOST:8200/v1/MOUNT/acme/directory, where ACME has to be enabled")
	}
	if err := a.register(ctx); err != nil {
		return nil, err
	}
	var identifiers []acme.AuthzID
	for _, name := range names {
		kind := "dns"
		if net.ParseIP(name) != nil {
			kind = "ip"
		}
		identifiers = append(identifiers, acme.AuthzID{Type: kind, Value: name})
	}
	order, err := a.api.AuthorizeOrder(ctx, identifiers)
	if err != nil {
		return nil, a.explain(err, "")
	}
	if err := a.validate(ctx, order.AuthzURLs); err != nil {
		return nil, err
	}
	if order, err = a.api.WaitOrder(ctx, order.URI); err != nil {
		return nil, a.explain(err, "")
	}
	ders, _, err := a.api.CreateCertFromOrder(ctx, order, csr, true)
	if err != nil {
		return nil, a.explain(err, "")
	}
	return x509.ParseCertificates(slices.Concat(ders...))
}

// register makes the account, if the authority does not know it.
func (a authority) register(ctx context.Context) error {
	_, err := a.api.GetReg(ctx, "")
	if !errors.Is(err, acme.ErrNoAccount) {
		return a.explain(err, "")
	}
	account := &acme.Account{}
	for _, address := range a.Contact {
		account.Contact = append(account.Contact, "mailto:"+address)
	}
	if a.EABKey != "" {
		if account.ExternalAccountBinding, err = a.binding(ctx); err != nil {
			return err
		}
	}
	if _, err = a.api.Register(ctx, account, acme.AcceptTOS); err == nil {
		return nil
	}
	// Another node with the same key may have been faster, and have used the binding up.
	if _, unknown := a.api.GetReg(ctx, ""); unknown == nil {
		return nil
	}
	return a.explain(err, "")
}

const maxBinding = 4 << 10

func (a authority) binding(ctx context.Context) (*acme.ExternalAccountBinding, error) {
	id, idErr := a.reader.Read(ctx, a.EABKeyID, maxBinding)
	text, keyErr := a.reader.Read(ctx, a.EABKey, maxBinding)
	if err := errors.Join(idErr, keyErr); err != nil {
		return nil, err
	}
	key, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(string(text), "=\r\n "))
	if err != nil {
		return nil, hints.With(fmt.Errorf("%s is not a key in base64url", a.EABKey.Name()), "store it as the authority has issued it")
	}
	return &acme.ExternalAccountBinding{KID: string(bytes.TrimSpace(id)), Key: key}, nil
}

// validate has the authority connect to this node by each name that it has not validated yet.
func (a authority) validate(ctx context.Context, urls []string) error {
	var pending []string
	var challenges []*acme.Challenge
	for _, url := range urls {
		authorization, err := a.api.GetAuthorization(ctx, url)
		if err != nil {
			return a.explain(err, "")
		}
		if authorization.Status == acme.StatusValid {
			continue
		}
		i := slices.IndexFunc(authorization.Challenges, func(c *acme.Challenge) bool { return c.Type == "http-01" })
		if i < 0 {
			return hints.With(fmt.Errorf("the authority does not offer the challenge http-01 for %s", authorization.Identifier.Value), "enable it there")
		}
		pending, challenges = append(pending, url), append(challenges, authorization.Challenges[i])
	}
	if len(pending) == 0 {
		return nil
	}
	stop, err := responder{a.api}.serve()
	if err != nil {
		return err
	}
	defer stop()
	waiting, cancel := context.WithDeadline(ctx, mostOf(ctx))
	defer cancel()
	if err := a.accept(waiting, challenges); err != nil {
		return a.explain(err, "")
	}
	for _, url := range pending {
		if _, err := a.api.WaitAuthorization(waiting, url); err != nil {
			return a.explainValidation(ctx, url, err)
		}
	}
	return nil
}

// accept starts the validations. step-ca responds only when a validation has ended, which takes half a minute if port
// 80 is closed. The requests are therefore sent together, and after a timeout the authorization tells the result.
func (a authority) accept(ctx context.Context, challenges []*acme.Challenge) error {
	errs := make([]error, len(challenges))
	var requests sync.WaitGroup
	for i, challenge := range challenges {
		requests.Go(func() {
			if _, err := a.api.Accept(ctx, challenge); !errors.Is(err, context.DeadlineExceeded) {
				errs[i] = err
			}
		})
	}
	requests.Wait()
	return cmp.Or(errs...)
}

// mostOf leaves a quarter of the time to read why the authority has validated nothing.
func mostOf(ctx context.Context) time.Time {
	end, _ := ctx.Deadline() // of Certificate
	return end.Add(-time.Until(end) / 4)
}

// backoff returns the pauses before a request is sent again. If the authority asks for more time than there is, it gives up and sets retryAt.
func (c Client) backoff(ctx context.Context, retryAt *time.Time) func(int, *http.Request, *http.Response) time.Duration {
	var mu sync.Mutex // requests run concurrently
	return func(attempt int, _ *http.Request, response *http.Response) time.Duration {
		if response.StatusCode < http.StatusBadRequest {
			return 0 // redirects are not followed
		}
		asked := retryAfter(response.Header, c.Now())
		pause := max(asked, min(time.Second/4<<attempt, 4*time.Second))
		if end, _ := ctx.Deadline(); time.Until(end) > pause {
			return pause
		}
		mu.Lock()
		defer mu.Unlock()
		*retryAt = c.Now().Add(asked)
		return 0
	}
}

// retryAfter is the value of the header, which is a number of seconds or a time.
func retryAfter(h http.Header, now time.Time) time.Duration {
	text := h.Get("Retry-After")
	if seconds, err := strconv.Atoi(text); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(text); err == nil {
		return at.Sub(now)
	}
	return 0
}
