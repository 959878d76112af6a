package fetchtest

import (
	"io"
	"net/http"
	"time"
)

// Redirect sends the client elsewhere.
func Redirect(w http.ResponseWriter, r *http.Request) {
	http.Redirect(w, r, "https://config.example/elsewhere", http.StatusFound)
}

// Drips responds with one byte a second.
func Drips(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Length", "90")
	for range 90 {
		if _, err := io.WriteString(w, "x"); err != nil {
			return
		}
		w.(http.Flusher).Flush()
		select {
		case <-r.Context().Done():
			return
		case <-time.After(time.Second):
		}
	}
}
