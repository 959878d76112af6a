package auditdevice

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
	"github.com/strongroom/strongroom/internal/vault"
)

// counts are the numbers of requests that a server has sent to each device since its start, by [metricName].
type counts map[string]float64

// A path with other characters gives no valid name of a metric.
var countablePath = lazy.Regexp(`^[\w ./=-]+$`)

func hasMetric(path string) bool { return countablePath().MatchString(path) }

func metricName(path string) string {
	return strings.NewReplacer(" ", "_", ".", "_", "/", "_", "=", "_", "-", "_").Replace(path)
}

func (c counts) unchangedSince(earlier counts, paths []string) (unchanged []string) {
	for _, path := range paths {
		name := metricName(path)
		if c[name] == earlier[name] {
			unchanged = append(unchanged, path)
		}
	}
	return unchanged
}

// readCounts returns none if the metrics are turned off, the token may not read them, or the server is a standby.
func readCounts(ctx context.Context, server *vault.Client, token []byte) (counts, error) {
	page, err := server.Metrics(ctx, token)
	switch vault.StatusCode(err) {
	case http.StatusBadRequest, http.StatusForbidden, http.StatusTemporaryRedirect:
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer page.Close()
	return parseCounts(page)
}

// parseCounts finds PREFIX_audit_DEVICE_log_request_count in Prometheus' text format. The total of all devices,
// PREFIX_audit_log_request_count, shows the server's metrics_prefix.
func parseCounts(page io.Reader) (counts, error) {
	var prefix string
	all := map[string]float64{}
	lines := bufio.NewScanner(page)
	for lines.Scan() {
		name, rest, isCount := strings.Cut(lines.Text(), "_log_request_count")
		if !isCount || strings.ContainsAny(name, "#{") {
			continue
		}
		value, err := strconv.ParseFloat(rest[strings.LastIndexByte(rest, ' ')+1:], 64)
		if err != nil {
			return nil, fmt.Errorf("sys/metrics: the count of %.80q is not a number", name)
		}
		all[name] += value
		if strings.HasSuffix(name, "_audit") { // The name of a device ends with "_" for its slash.
			prefix = name + "_"
		}
	}
	if err := lines.Err(); err != nil {
		return nil, fmt.Errorf("sys/metrics: %w", err)
	}
	found := counts{}
	for name, value := range all {
		if device, isDevice := strings.CutPrefix(name, prefix); isDevice {
			found[device] = value
		}
	}
	return found, nil
}
