package preflight

import (
	"bytes"
	"cmp"
	"encoding/json"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/secrets"
)

// Redacted stands where a secret was. It is valid in a URL, a header, JSON and XML.
const Redacted = "REDACTED"

const (
	// shortestSecret is the length below which a secret is removed only from its own field.
	shortestSecret = 4
	// longestWord is the length up to which a secret, such as the password "redfish", may occur in an address by chance.
	longestWord = 11
)

// secretEndings end the names of fields, headers, elements and parameters that contain a secret. A policy document may
// contain an external ID.
var secretEndings = strings.Fields(`password passwd pwd passphrase secret token cookie signature credential assertion authorization
	community communitystring communityname sessionid licensestring entitlementid policydocument keytab keystring userdata customdata
	licensekey licencekey activationkey productkey sessionkey secretkey accesskey privatekey apikey authkey authenticationkey
	encryptionkey sharedkey accountkey`)

var separators = strings.NewReplacer("_", "", "-", "")

func isSecretName(name string) bool {
	name = strings.TrimSuffix(separators.Replace(strings.ToLower(name)), "s")
	return name == "sig" || slices.ContainsFunc(secretEndings, func(ending string) bool { return strings.HasSuffix(name, ending) })
}

var (
	// namedValue matches what follows a name in XML, in a quoted assignment and in a query. One group is the value.
	namedValue  = regexp.MustCompile(`^(?:>\s*([^<\s][^<]*)|"?\s*[:=]\s*"((?:\\.|[^"\\])+)|=([^&\s"'<;]+))`)
	word        = regexp.MustCompile(`[\w.-]+`)
	webToken    = regexp.MustCompile(`eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*`)
	userinfo    = regexp.MustCompile(`://[^/\s:@]*:[^/\s]+@`)
	sessionPath = regexp.MustCompile(`(?i)(/Sessions/)([\w.~%=+-]+)`)
	// quotedByAWS matches what AWS repeats of a request that it has refused.
	quotedByAWS = regexp.MustCompile(`(?i)(encoded authorization failure message: *|x-amz-security-token: *)[\w/+=-]+`)
	// tag matches a key and its value in XML, in either order.
	tag      = regexp.MustCompile(`(?i)<key>([^<]*)</key>\s*<value>[^<]*</value>|<value>[^<]*</value>\s*<key>([^<]*)</key>`)
	tagValue = regexp.MustCompile(`(?i)(<value>)[^<]+`)
	address  = regexp.MustCompile(`^(/|https?://)[^\s?]*$`)
)

// redactor removes secrets by their names and formats. It remembers them, and removes them wherever else they occur.
type redactor struct {
	known []string // the longest first, because one may contain another
}

func (x *redactor) learn(secret string) {
	if len(secret) < shortestSecret || strings.Contains(Redacted, secret) {
		return
	}
	for _, spelling := range []string{secret, url.QueryEscape(secret), html.EscapeString(secret)} {
		if !slices.Contains(x.known, spelling) {
			x.known = append(x.known, spelling)
		}
	}
	slices.SortStableFunc(x.known, func(a, b string) int { return len(b) - len(a) })
}

// learnUnlessWord is for values that may be ordinary words, such as "Enabled" in a field named AdminPassword.
func (x *redactor) learnUnlessWord(value string) {
	if len(value) > longestWord {
		x.learn(value)
	}
}

func (x *redactor) learnHeader(header http.Header) {
	for name, values := range header {
		if isSecretName(name) {
			for _, value := range values {
				x.learn(value)
			}
		}
	}
	_, credentials, _ := strings.Cut(header.Get("Authorization"), " ")
	x.learn(credentials)
	request := http.Request{Header: header}
	_, password, _ := request.BasicAuth()
	x.learn(password)
	response := http.Response{Header: header}
	for _, cookie := range slices.Concat(request.Cookies(), response.Cookies()) {
		x.learnUnlessWord(cookie.Value)
	}
}

func (x *redactor) answer(a answer) answer {
	a.URL = x.text(a.URL)
	a.Request = string(x.body([]byte(a.Request)))
	a.JSON = x.body(a.JSON)
	a.Text = x.text(a.Text)
	a.Error = x.text(a.Error)
	a.Hint = x.text(a.Hint)
	for name, value := range a.Header {
		if isSecretName(name) {
			value = Redacted
		}
		a.Header[name] = x.text(value)
	}
	return a
}

func (x *redactor) text(s string) string {
	isAddress := address.MatchString(s)
	for _, secret := range x.known {
		if !isAddress || len(secret) > longestWord {
			s = strings.ReplaceAll(s, secret, Redacted)
		}
	}
	for _, match := range sessionPath.FindAllStringSubmatch(s, -1) {
		x.learnUnlessWord(match[2])
	}
	s = sessionPath.ReplaceAllString(s, "${1}"+Redacted)
	s = x.namedValues(s)
	s = tag.ReplaceAllStringFunc(s, redactTag)
	s = quotedByAWS.ReplaceAllString(s, "${1}"+Redacted)
	s = webToken.ReplaceAllString(s, Redacted)
	s = userinfo.ReplaceAllString(s, "://"+Redacted+"@")
	return strings.ReplaceAll(secrets.RedactMessage(s), secrets.Redacted, Redacted)
}

func redactTag(s string) string {
	key := cmp.Or(tag.FindStringSubmatch(s)[1:]...)
	if !isSecretName(key) {
		return s
	}
	return tagValue.ReplaceAllString(s, "${1}"+Redacted)
}

// namedValues redacts the value after each name of a secret.
func (x *redactor) namedValues(s string) string {
	var out strings.Builder
	copied := 0
	for _, at := range word.FindAllStringIndex(s, -1) {
		if at[0] < copied || !isSecretName(s[at[0]:at[1]]) {
			continue
		}
		match := namedValue.FindStringSubmatch(s[at[1]:])
		if match == nil {
			continue
		}
		value := cmp.Or(match[1:]...)
		x.learnUnlessWord(value)
		end := at[1] + len(match[0])
		out.WriteString(s[copied:end-len(value)] + Redacted)
		copied = end
	}
	return out.String() + s[copied:]
}

func (x *redactor) body(body []byte) []byte {
	if !json.Valid(body) {
		return []byte(x.text(string(body)))
	}
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	var document any
	_ = decoder.Decode(&document) // it is valid
	clean, _ := json.Marshal(x.value("", document, false))
	return clean
}

// value redacts a part of a JSON document, and keeps its types. Everything below a secret field is secret.
func (x *redactor) value(name string, value any, secret bool) any {
	secret = secret || isSecretName(name)
	switch v := value.(type) {
	case string:
		if !secret || v == "" {
			return x.text(v)
		}
		if strings.EqualFold(name, "password") {
			x.learn(v)
		}
		x.learnUnlessWord(v)
		return Redacted
	case json.Number:
		if secret {
			return 0
		}
	case []any:
		for i := range v {
			v[i] = x.value(name, v[i], secret)
		}
	case map[string]any:
		self, _ := v["@odata.id"].(string)
		for key := range v {
			isSessionID := key == "Id" && sessionPath.MatchString(self)
			isLicenceKey := strings.EqualFold(key, "key") && strings.Contains(strings.ToLower(name+self), "licen")
			v[key] = x.value(key, v[key], secret || isSessionID || isLicenceKey)
		}
	}
	return value
}
