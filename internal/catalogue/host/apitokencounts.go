package host

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/vault"
	"github.com/strongroom/strongroom/internal/vault/leases"
)

// tokenCounts is what the metrics of the active node say about tokens. The server keeps showing a figure that it no
// longer updates, for its prometheus_retention_time.
type tokenCounts struct {
	leases  int // of tokens and secrets, now; -1: unknown
	tokens  int // with a lease, counted every ten minutes; 0: not counted yet
	roots   int // those of them with the policy root
	created int // root tokens of any kind that this server has created lately
}

// tokenCounts reads the counts. They are unknown if the token may not read metrics, or the server keeps none for Prometheus.
// It also keeps the sample for [API.Leases].
func (a *API) tokenCounts(ctx context.Context) (tokenCounts, error) {
	a.leases.noteRequest(a.now())
	page, err := a.Metrics(ctx)
	switch status := vault.StatusCode(err); {
	case status == http.StatusBadRequest, status == http.StatusForbidden:
		return tokenCounts{leases: -1}, nil
	case err != nil:
		return tokenCounts{}, err
	}
	defer page.Close()
	created := leases.Counters{}
	counts, err := parseTokenCounts(page, created)
	if err != nil {
		return tokenCounts{}, err
	}
	if counts.leases >= 0 {
		a.leases.record(a.now(), counts.leases, created)
	}
	return counts, nil
}

// parseTokenCounts reads Prometheus' text format line by line, since a page can have megabytes. Names are matched by
// their end, because metrics_prefix replaces their beginning. It adds the counters of leases to created.
func parseTokenCounts(page io.Reader, created leases.Counters) (tokenCounts, error) {
	counts, gauge := tokenCounts{leases: -1}, false
	lines := bufio.NewScanner(page)
	for lines.Scan() {
		line := lines.Text()
		if strings.HasPrefix(line, "# TYPE ") {
			gauge = strings.HasSuffix(line, " gauge") // some summaries end in _token_count too
		}
		end := strings.IndexAny(line, "{ ")
		if end < 0 || line[0] == '#' {
			continue
		}
		created.Add(line)
		value, err := strconv.ParseFloat(line[strings.LastIndexByte(line, ' ')+1:], 64)
		if err != nil || !(value >= 0 && value < 1<<30) {
			continue
		}
		switch name, n := line[:end], int(value); {
		case strings.HasSuffix(name, "_expire_num_leases"):
			counts.leases = n
		case strings.HasSuffix(name, "_token_count") && gauge:
			counts.tokens += n
		case strings.HasSuffix(name, "_token_count_by_policy") && strings.Contains(line, `policy="root"`):
			counts.roots += n
		case strings.HasSuffix(name, "_token_create_root"):
			counts.created += n
		}
	}
	if err := lines.Err(); err != nil {
		return tokenCounts{}, fmt.Errorf("sys/metrics: %w", err)
	}
	return counts, nil
}
