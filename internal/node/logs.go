package node

import (
	"net/url"

	"github.com/strongroom/strongroom/internal/base/fetch"
)

// Logs is the destination of the journal, for an image that ships it.
type Logs struct {
	Receiver string    `hcl:"receiver" format:"receiver URL"`
	CA       Reference `hcl:"ca,optional" format:"reference"` // of the receiver's certificate; empty: the cluster's CA
}

// Port returns the port of the receiver.
func (l *Logs) Port() string {
	u, err := url.Parse(l.Receiver)
	if err != nil {
		return ""
	}
	return u.Port()
}

// receiverURL has no path, because systemd-journal-upload adds its own.
func receiverURL(key, text string) (string, error) {
	text = TrimURL(text)
	if u, err := fetch.ParseHTTPS(text); err != nil || u.Port() == "" || u.Path != "" || u.RawQuery != "" {
		return invalid(`for example "https://logs.example.net:19532"`,
			"%s must be an https URL with a port and without a path", key)
	}
	return text, nil
}
