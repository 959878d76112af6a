package cloudtest

import (
	"errors"
	"net/url"
	"strings"
	"testing"
	"unicode"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/lifecycle"
)

// Polls expects a notice with an action, and with a part of its reason.
func Polls(t testing.TB, c lifecycle.Cloud, want lifecycle.Action, part string) lifecycle.Notice {
	t.Helper()
	n, err := c.Poll(t.Context())
	if err != nil || n.Action != want || !strings.Contains(n.Reason, part) {
		t.Errorf("got %+v, %v; want action %d, %q", n, err, want, part)
	}
	return n
}

// Fails expects an error that contains all parts, and no secret.
func Fails(t testing.TB, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if err == nil || !strings.Contains(hints.Render(err), part) {
			t.Errorf("got %v, want %q", err, part)
		}
	}
	if err != nil && (strings.Contains(hints.Render(err), AWSSecret) || strings.Contains(hints.Render(err), "PLANTED")) {
		t.Errorf("a secret in %v", err)
	}
}

// Describer is a provider's function that explains the errors of its SDK.
type Describer func(err error, denied, missing string) error

// Expect checks the description of an error, for the hints "grant it" and "create it".
func (d Describer) Expect(t testing.TB, err error, want string) {
	t.Helper()
	got := ""
	if described := d(err, "grant it", "create it"); described != nil {
		got = hints.Render(described)
	}
	if got != want {
		t.Errorf("%v\n got %q\nwant %q", err, got, want)
	}
}

// ExpectUnanswered checks what every provider says without an error, and without a response.
func (d Describer) ExpectUnanswered(t testing.TB) {
	t.Helper()
	d.Expect(t, nil, "")
	d.Expect(t, &url.Error{Op: "Get", URL: "https://vpce-1.example.net/?secret", Err: errors.New("connection refused")},
		"connection refused\n  hint: check that firewall.egress in node.hcl admits vpce-1.example.net")
}

// Fuzz checks that whatever a service responds, its description is one line of limited length.
func (d Describer) Fuzz(f *testing.F, response func(body string) error) {
	f.Add(`{"error":{"code":"403","message":"no\u001b[2J\n","errors":[{"reason":"forbidden"}]}}`)
	f.Add(`{"error":{"code":403,"message":"no","errors":[{"reason":"forbidden"}]}}`)
	f.Fuzz(func(t *testing.T, body string) {
		text := hints.Render(d(response(body), "", ""))
		if strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) || len([]rune(text)) > 450 {
			t.Errorf("%q", text)
		}
	})
}
