// Package query speaks AWS's Query protocol, with forms as requests and XML as responses, for the handlers that stand in
// front of moto.
package query

import (
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Element is an element of a response. The methods that only read accept nil, which stands for a missing element.
type Element struct {
	XMLName  xml.Name
	Value    string     `xml:",chardata"`
	Children []*Element `xml:",any"`
}

// New returns an element with the children that are not nil.
func New(name string, children ...*Element) *Element {
	children = slices.DeleteFunc(slices.Clone(children), func(child *Element) bool { return child == nil })
	return &Element{XMLName: xml.Name{Local: name}, Children: children}
}

// Field returns an element with a value. It returns nil for an empty string and for the zero time, which AWS omits.
func Field(name string, value any) *Element {
	text := fmt.Sprint(value)
	if at, ok := value.(time.Time); ok {
		if at.IsZero() {
			return nil
		}
		text = at.UTC().Format("2006-01-02T15:04:05.000Z")
	}
	if text == "" {
		return nil
	}
	return &Element{XMLName: xml.Name{Local: name}, Value: text}
}

// Find returns the first element at a path of names.
func (e *Element) Find(path ...string) *Element {
	if e == nil || len(path) == 0 {
		return e
	}
	for _, child := range e.Children {
		if child.XMLName.Local == path[0] {
			return child.Find(path[1:]...)
		}
	}
	return nil
}

// Text returns the value at a path.
func (e *Element) Text(path ...string) string {
	if found := e.Find(path...); found != nil {
		return strings.TrimSpace(found.Value)
	}
	return ""
}

// Int returns the number at a path, or 0.
func (e *Element) Int(path ...string) int {
	n, _ := strconv.Atoi(e.Text(path...))
	return n
}

// List returns the members of the list at a path.
func (e *Element) List(path ...string) []*Element {
	if found := e.Find(path...); found != nil {
		return found.Children
	}
	return nil
}

// Texts returns the values of the list at a path.
func (e *Element) Texts(path ...string) []string {
	var texts []string
	for _, member := range e.List(path...) {
		texts = append(texts, member.Text())
	}
	return texts
}

// Set adds children, and removes the earlier ones with the same names.
func (e *Element) Set(children ...*Element) {
	for _, child := range children {
		if child == nil {
			continue
		}
		e.Children = slices.DeleteFunc(e.Children, func(old *Element) bool { return old.XMLName.Local == child.XMLName.Local })
		e.Children = append(e.Children, child)
	}
}

// Parse reads a response, without its name spaces.
func Parse(body []byte) (*Element, error) {
	root := new(Element)
	if err := xml.Unmarshal(body, root); err != nil {
		return nil, fmt.Errorf("parse %.200q: %w", body, err)
	}
	root.dropSpaces()
	return root, nil
}

func (e *Element) dropSpaces() {
	e.XMLName.Space = ""
	for _, child := range e.Children {
		child.dropSpaces()
	}
}

// Error is a refusal by a service.
type Error struct{ Code, Message string }

func (e *Error) Error() string { return e.Code + ": " + e.Message }

// Refuse returns an [Error].
func Refuse(code, format string, args ...any) error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// Respond writes the result of an action, whose own name does not matter, or else the error.
func Respond(w http.ResponseWriter, action string, result *Element, err error) {
	status := http.StatusOK
	root := New(action+"Response", New(action+"Result", result.List()...), New("ResponseMetadata", Field("RequestId", "0")))
	if err != nil {
		refusal, ok := errors.AsType[*Error](err)
		status = http.StatusBadRequest
		if !ok {
			refusal = &Error{Code: "InternalFailure", Message: hints.Render(err)}
			status = http.StatusInternalServerError
		}
		root = New("ErrorResponse", New("Error", Field("Type", "Sender"), Field("Code", refusal.Code), Field("Message", refusal.Message)))
	}
	w.Header().Set("Content-Type", "text/xml")
	w.WriteHeader(status)
	_ = xml.NewEncoder(w).Encode(root) // The caller may have gone.
}

// Members returns the values of a list in a request. With a field, it returns that field of each member.
func Members(form url.Values, list string, field ...string) []string {
	var values []string
	for i := 1; ; i++ {
		key := strings.Join(append([]string{list, "member", strconv.Itoa(i)}, field...), ".")
		if !form.Has(key) {
			return values
		}
		values = append(values, form.Get(key))
	}
}

// Client calls one service of a handler that checks no signature.
type Client struct {
	Handler                  http.Handler
	Region, Service, Version string
}

// Call returns the result of an action. A refusal is an [Error].
func (c Client) Call(ctx context.Context, action string, parameters url.Values) (*Element, error) {
	form := url.Values{"Action": {action}, "Version": {c.Version}}
	maps.Copy(form, parameters)
	address := fmt.Sprintf("http://%s.%s.amazonaws.com/", c.Service, c.Region)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewBufferString(form.Encode()))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	scope := fmt.Sprintf("test/20200101/%s/%s/aws4_request", c.Region, c.Service)
	request.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential="+scope+", SignedHeaders=host, Signature=0")
	response := httptest.NewRecorder()
	c.Handler.ServeHTTP(response, request)

	root, err := Parse(response.Body.Bytes())
	if err != nil {
		return nil, fmt.Errorf("%s: status %d: %w", action, response.Code, err)
	}
	if response.Code != http.StatusOK {
		refusal := root.Find("Error")
		if refusal == nil {
			refusal = root.Find("Errors", "Error") // EC2's form
		}
		return nil, &Error{Code: refusal.Text("Code"), Message: refusal.Text("Message")}
	}
	if c.Service == "ec2" {
		return root, nil
	}
	return root.Find(action + "Result"), nil
}
