package issue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"golang.org/x/crypto/acme"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// problems are the types of RFC 8555, section 6.7, that a person can solve.
var problems = []refusal{
	{"externalAccountRequired", "set eab_key_id and eab_key to the external account binding that the authority has issued"},
	{"rejectedIdentifier", "allow the name in the authority's policy; on Vault and OpenBao in the role of the directory"},
	{"unsupportedIdentifier", "if the authority issues no certificates for addresses, use DNS names in api_addr and cluster_addr"},
	{"badCSR", "if the certificate names addresses only, set require_cn = false on the role of Vault or OpenBao"},
	{"rateLimited", "the node tries again when the authority allows it"},
	{"unsupportedContact", "correct contact in node.hcl"},
	{"invalidContact", "correct contact in node.hcl"},
}

// explain describes an error of the ACME client. hint is for one that has none of its own.
func (a authority) explain(err error, hint string) error {
	var transport *url.Error
	var order *acme.OrderError
	var problem *acme.Error
	switch {
	case err == nil:
		return nil
	case errors.As(err, &transport), errors.Is(err, context.DeadlineExceeded):
		return unreachable(a.Directory, a.caKey(), err)
	case strings.HasSuffix(err.Error(), "nonce not found"):
		return hints.With(err, "on Vault and OpenBao, allow the response headers of ACME on the mount: see imagebuild help issuer-acme")
	case errors.As(err, &order) && order.Problem != nil:
		problem = order.Problem
	case !errors.As(err, &problem):
		return hints.With(err, hint)
	}
	for _, p := range problems {
		if strings.HasSuffix(problem.ProblemType, ":"+p.text) {
			hint = p.hint
		}
	}
	return hints.With(errors.New(describe(problem)), hint)
}

// explainValidation describes why the authority has not validated a name.
func (a authority) explainValidation(ctx context.Context, authorization string, err error) error {
	var invalid *acme.AuthorizationError
	if errors.Is(err, context.DeadlineExceeded) { // the authority may still be trying, and says what went wrong so far
		pending, err := a.api.GetAuthorization(ctx, authorization)
		if err != nil {
			return a.explain(err, "")
		}
		invalid = &acme.AuthorizationError{Identifier: pending.Identifier.Value}
		for _, challenge := range pending.Challenges {
			if challenge.Error != nil {
				invalid.Errors = append(invalid.Errors, challenge.Error)
			}
		}
	} else if !errors.As(err, &invalid) {
		return a.explain(err, "")
	}
	var reasons []string
	for _, err := range invalid.Errors {
		if problem, ok := errors.AsType[*acme.Error](err); ok {
			reasons = append(reasons, describe(problem))
		}
	}
	return hints.With(fmt.Errorf("the authority cannot validate %s: %s", invalid.Identifier, cmp.Or(strings.Join(reasons, "; "), "no result in time")),
		invalid.Identifier+a.whereNamesLead()+": add the authority's addresses to firewall.acme_servers")
}

// caKey names the key of node.hcl for the CA of the authority's API. The clients' CA must stay out of tls.ca, whose
// certificates may log in.
func (a authority) caKey() string {
	if a.ForClients {
		return "client_listener.ca"
	}
	return "tls.ca"
}

func (a authority) whereNamesLead() string {
	if a.ForClients {
		return " has to resolve to all nodes, or to a load balancer that tries them in turn, and the authority has to reach their port 80"
	}
	return " has to lead to this node, and the authority has to reach its port 80"
}

// describe leaves out the body of a response that is no problem document.
func describe(p *acme.Error) string {
	if p.ProblemType == "" {
		return fmt.Sprintf("HTTP status %d %s", p.StatusCode, http.StatusText(p.StatusCode))
	}
	text := p.Detail
	for _, sub := range p.Subproblems {
		text += "; " + sub.Detail
	}
	return text
}
