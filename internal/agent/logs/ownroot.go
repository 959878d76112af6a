package logs

import (
	"os"
	"time"
)

// initTime is how long a server may take from the announcement of its initialisation until it issues the root token.
const initTime = 2 * time.Minute

// isOwnRoot reports whether a request has used the token with which the bootstrap or a restore has initialised this
// server. The server was empty at the announcement, and every later root token is logged when it is made. So until one is
// made, only that token can have been issued just after the announcement.
func (w *Watcher) isOwnRoot(use RootUse) bool {
	if use.Made || w.counters.Made > 0 {
		return false
	}
	announcement, err := os.Stat(w.OwnInit)
	if err != nil {
		return false
	}
	from := announcement.ModTime().Truncate(time.Second) // as the server does
	return !use.Issued.Before(from) && use.Issued.Before(from.Add(initTime))
}
