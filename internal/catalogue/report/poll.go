package report

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"sync"
)

// Poller fetches reports from agents again and again. Its requests are conditional, so that a node which is busy starting does not encode and encrypt
// the same third of a megabyte for each. The zero value is ready, and safe for concurrent use.
type Poller struct {
	last sync.Map // URL → fetched
}

type fetched struct {
	etag     string
	document *Document
	body     []byte
}

// Fetch sends a request for an agent's /report. It returns the document and its bytes as they came; neither must be modified.
func (p *Poller) Fetch(client *http.Client, request *http.Request) (*Document, []byte, error) {
	url := request.URL.String()
	stored, _ := p.last.Load(url)
	last, _ := stored.(fetched)
	if last.etag != "" {
		request.Header.Set("If-None-Match", last.etag)
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusNotModified && last.etag != "" {
		return last.document, last.body, nil
	}
	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(response.Body, 200))
		return nil, nil, fmt.Errorf("%s: HTTP status %d: %s", url, response.StatusCode, bytes.TrimSpace(text))
	}
	var body bytes.Buffer
	document, err := ReadJSON(io.TeeReader(response.Body, &body))
	if err != nil {
		return nil, nil, err
	}
	p.last.Store(url, fetched{response.Header.Get("ETag"), document, body.Bytes()})
	return document, body.Bytes(), nil
}
