package adopt

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// maxSanitized limits the response of sys/config/state/sanitized, which usually takes 3 KiB.
const maxSanitized = 256 << 10

// sanitizedBlocks maps the fields of the response that are blocks to the names that they have in a file.
var sanitizedBlocks = map[string]string{
	"listeners": "listener", "seals": "seal", "user_lockout_configs": "user_lockout", "storage": "storage",
	"ha_storage": "ha_storage", "service_registration": "service_registration", "telemetry": "telemetry",
}

// sanitizedUnits are the units in which the response counts durations.
var sanitizedUnits = map[string]time.Duration{
	"default_lease_ttl": time.Second, "max_lease_ttl": time.Second, "remove_irrevocable_lease_after": time.Second,
	"default_max_request_duration": 1, "usage_gauge_period": 1, "prometheus_retention_time": 1,
	"lease_metrics_epsilon": 1, "lockout_duration": 1, "lockout_counter_reset": 1,
}

// parseSanitized converts the data of sys/config/state/sanitized to the names and values of a configuration file.
func parseSanitized(data []byte) (*configuration, error) {
	if len(data) > maxSanitized {
		return nil, fmt.Errorf("the configuration is larger than %d bytes", maxSanitized)
	}
	fields, _ := decodeJSON(data).(map[string]any)
	c := &configuration{top: newStanza("", "")}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		kind, isBlock := sanitizedBlocks[name]
		if !isBlock {
			c.top.add(name, fields[name])
			continue
		}
		elements, isList := fields[name].([]any)
		if !isList {
			elements = []any{fields[name]}
		}
		for _, element := range elements {
			if object, ok := element.(map[string]any); ok {
				c.blocks = append(c.blocks, sanitizedBlock(kind, object))
			}
		}
	}
	if len(c.all("storage")) == 0 {
		return nil, errors.New("the response names no storage")
	}
	c.top.values["ui"] = c.top.takeAll("enable_ui")
	return c, nil
}

func sanitizedBlock(kind string, fields map[string]any) *stanza {
	label, _ := fields["type"].(string)
	s := newStanza(kind, strings.ToLower(label))
	delete(fields, "type")
	for _, inner := range []string{"config", "raft"} { // what the file says, unchanged
		if written, ok := fields[inner].(map[string]any); ok {
			delete(fields, inner)
			maps.Copy(fields, written)
		}
	}
	if encoded, ok := fields["retry_join"].(string); ok {
		fields["retry_join"] = decodeJSON([]byte(encoded))
	}
	for name, value := range fields {
		s.add(name, value)
	}
	// The server fills in these by itself.
	delete(s.values, "type")
	delete(s.values, "circonus_api_token")
	if kind == "seal" {
		delete(s.values, "name")
		delete(s.values, "priority")
		if !isTrue(s.get("disabled")) {
			delete(s.values, "disabled")
		}
	}
	return s
}

// decodeJSON keeps numbers as they are written. It returns nil for an invalid text.
func decodeJSON(data []byte) (value any) {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	if decoder.Decode(&value) != nil {
		return nil
	}
	return value
}

// add records a value of JSON under dotted names.
func (s *stanza) add(name string, value any) {
	const longest = 512 // of a name; it bounds the memory that deep nesting takes
	name = strings.ToLower(name[:min(len(name), longest)])
	switch value := value.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			s.add(name+"."+key, value[key])
		}
	case []any:
		for _, element := range value {
			s.add(name, element)
		}
	case nil:
		s.add(name, "")
	default:
		text := fmt.Sprint(value)
		if n, err := strconv.ParseInt(text, 10, 64); err == nil && sanitizedUnits[name] > 0 {
			text = duration(time.Duration(n) * sanitizedUnits[name])
		}
		s.values[name] = append(s.values[name], text)
	}
}

// duration writes a duration as people do: "768h", and not "768h0m0s".
func duration(d time.Duration) string {
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}
