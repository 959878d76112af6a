package preflight

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
)

const largestFile = 128 << 20

// ErrNotRecorded is returned in a replay for a request that the file does not answer.
var ErrNotRecorded = errors.New("the recording contains no answer")

// Replay reads a file that [Recording.Save] has written for the same command.
func Replay(path, command string) (*Recording, error) {
	content, err := text.ReadFileUpTo(path, largestFile)
	if err != nil {
		return nil, err
	}
	rec, err := parse(content, command)
	if err != nil {
		return nil, hints.With(fmt.Errorf("read %s: %w", path, err), fmt.Sprintf(`name a file that "%s --save" has written`, command))
	}
	return rec, nil
}

func parse(content []byte, command string) (*Recording, error) {
	content, err := text.UTF8(content)
	if err != nil {
		return nil, err
	}
	var saved file
	if err := json.Unmarshal(content, &saved); err != nil {
		return nil, err
	}
	if saved.Version != fileVersion {
		return nil, fmt.Errorf("it is not a recording of version %d", fileVersion)
	}
	if saved.Command != command {
		return nil, fmt.Errorf("it was saved by %q", saved.Command)
	}
	rec := &Recording{command: command, replays: true, waiting: map[question][]answer{}}
	for _, a := range saved.Answers {
		rec.waiting[a.question] = append(rec.waiting[a.question], a)
	}
	return rec, nil
}

// next returns the answers to one question in their order, and then repeats the last answer.
func (rec *Recording) next(q question) (answer, error) {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	answers := rec.waiting[q]
	if len(answers) == 0 {
		return answer{}, fmt.Errorf("%w for %s", ErrNotRecorded, cmp.Or(q.Name, "this request"))
	}
	if len(answers) > 1 {
		rec.waiting[q] = answers[1:]
	}
	if answers[0].Error != "" {
		return answer{}, hints.With(errors.New(answers[0].Error), answers[0].Hint)
	}
	return answers[0], nil
}

func (rec *Recording) respond(q question, r *http.Request) (*http.Response, error) {
	a, err := rec.next(q)
	if err != nil {
		return nil, err
	}
	header := http.Header{}
	for name, value := range a.Header {
		header.Set(name, value)
	}
	body := cmp.Or(string(a.JSON), a.Text)
	return &http.Response{
		Status: fmt.Sprintf("%d %s", a.Status, http.StatusText(a.Status)), StatusCode: a.Status,
		Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
		Header: header, Body: io.NopCloser(strings.NewReader(body)), ContentLength: int64(len(body)), Request: r,
	}, nil
}
