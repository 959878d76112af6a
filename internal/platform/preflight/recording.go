package preflight

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

const fileVersion = 1

// keptHeaders are the only headers of an answer that are saved. No header of a request is saved.
var keptHeaders = []string{"Allow", "Content-Type", "Date", "Etag", "Location", "Retry-After", "Server", "X-Auth-Token"}

// file is the saved form of a recording.
type file struct {
	Version int      `json:"first_contact"`
	Command string   `json:"command"`
	Answers []answer `json:"answers"`
	// Findings show a reader what the user saw. A replay does not use them.
	Findings []Finding `json:"findings,omitempty"`
}

// question identifies a request, or an observation by its name.
type question struct {
	Name    string `json:"name,omitempty"`
	Method  string `json:"method,omitempty"`
	URL     string `json:"url,omitempty"`
	Request string `json:"request,omitempty"`
}

type answer struct {
	question
	Status int               `json:"status,omitempty"`
	Header map[string]string `json:"header,omitempty"`
	JSON   json.RawMessage   `json:"json,omitempty"`
	Text   string            `json:"text,omitempty"`
	Error  string            `json:"error,omitempty"`
	Hint   string            `json:"hint,omitempty"`
}

// Recording keeps the answers that a check receives, or replays them. It is safe for concurrent use. With a nil
// Recording, requests and observations are made as usual and not kept.
type Recording struct {
	command string
	replays bool

	mu       sync.Mutex
	answers  []answer
	waiting  map[question][]answer // what a replay has yet to return
	redactor redactor
}

// Record starts a recording for a command, such as "rack check".
func Record(command string) *Recording { return &Recording{command: command} }

// Replays reports whether the answers come from a file, so that the check needs no credentials.
func (rec *Recording) Replays() bool { return rec != nil && rec.replays }

// Hide names a secret that must not be saved. Secrets in headers and in fields with a telling name are found anyway.
func (rec *Recording) Hide(secret string) {
	if rec == nil {
		return
	}
	rec.mu.Lock()
	defer rec.mu.Unlock()
	rec.redactor.learn(secret)
}

// Transport returns a transport that records the answers of next. A replay never calls next.
func (rec *Recording) Transport(next http.RoundTripper) http.RoundTripper {
	if rec == nil {
		return next
	}
	return transportFunc(func(r *http.Request) (*http.Response, error) {
		r, body, err := buffered(r)
		if err != nil {
			return nil, err
		}
		q := rec.questionOf(r, body)
		if rec.replays {
			return rec.respond(q, r)
		}
		response, err := rec.send(q, r, next)
		if err != nil {
			rec.add(answer{question: q, Error: err.Error(), Hint: hints.Of(err)}, nil)
		}
		return response, err
	})
}

// questionOf leaves out a body that contains a secret, so that a login is replayed for any user and password.
func (rec *Recording) questionOf(r *http.Request, body []byte) question {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	rec.redactor.learnHeader(r.Header)
	rec.redactor.body(body)
	var byFormat redactor // the question must not depend on what was learnt before
	q := question{Method: r.Method, URL: byFormat.text(r.URL.String())}
	if clean := byFormat.body(body); !bytes.Contains(clean, []byte(Redacted)) {
		q.Request = string(clean)
	}
	return q
}

func (rec *Recording) send(q question, r *http.Request, next http.RoundTripper) (*http.Response, error) {
	response, err := next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := text.ReadAll(response.Body, largestBody)
	if err != nil {
		return nil, err
	}
	response.Body = io.NopCloser(bytes.NewReader(body))
	a := answer{question: q, Status: response.StatusCode, Header: map[string]string{}}
	for _, name := range keptHeaders {
		if value := response.Header.Get(name); value != "" {
			a.Header[name] = value
		}
	}
	if json.Valid(body) {
		a.JSON = body
	} else {
		a.Text = string(body)
	}
	rec.add(a, response.Header)
	return response, nil
}

func (rec *Recording) add(a answer, header http.Header) {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	rec.redactor.learnHeader(header)
	rec.answers = append(rec.answers, rec.redactor.answer(a))
}

// Observe records or replays something that is no HTTP request, such as the input of the check or a TLS handshake. The
// value is saved as JSON, and an error as its text.
func Observe[T any](rec *Recording, name string, look func() (T, error)) (T, error) {
	if rec == nil {
		return look()
	}
	q := question{Name: name}
	if rec.replays {
		var value T
		a, err := rec.next(q)
		if err == nil {
			err = json.Unmarshal(a.JSON, &value)
		}
		return value, err
	}
	value, err := look()
	if err != nil {
		rec.add(answer{question: q, Error: err.Error(), Hint: hints.Of(err)}, nil)
		return value, err
	}
	encoded, err := json.Marshal(value)
	rec.add(answer{question: q, JSON: encoded}, nil)
	return value, err
}

// Redact removes the secrets that the recording has seen from a report, whose causes quote the servers.
func (rec *Recording) Redact(report *Report) {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	for i, f := range report.Findings {
		report.Findings[i].Detail = rec.redactor.text(f.Detail)
	}
}

// Save redacts the report, and writes it with the answers to a file that only its owner can read.
func (rec *Recording) Save(path string, report *Report) error {
	if rec.replays {
		return errors.New("a replay cannot be saved")
	}
	rec.Redact(report)
	rec.mu.Lock()
	defer rec.mu.Unlock()
	saved := file{Version: fileVersion, Command: rec.command, Findings: report.Findings}
	for _, a := range rec.answers {
		// An answer may contain a secret that was recognised only later.
		saved.Answers = append(saved.Answers, rec.redactor.answer(a))
	}
	err := atomicfile.Write(path, 0o600, func(w io.Writer) error {
		encoder := json.NewEncoder(w)
		encoder.SetIndent("", "  ")
		encoder.SetEscapeHTML(false)
		return encoder.Encode(saved)
	})
	if err != nil {
		return fmt.Errorf("save the answers: %w", err)
	}
	return nil
}
