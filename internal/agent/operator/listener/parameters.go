package listener

import (
	"encoding/json"
	"strings"

	"github.com/strongroom/strongroom/internal/node/credential"
)

// withoutCredentials returns the parameters of a request with only the names of the credentials that they contain.
func withoutCredentials(parameters json.RawMessage) string {
	var fields map[string]json.RawMessage
	if json.Unmarshal(parameters, &fields) != nil {
		return ""
	}
	hidden := false
	for name, content := range fields {
		if !strings.EqualFold(name, "credentials") { // The worker's decoder ignores the case too.
			continue
		}
		var request credential.Request
		_ = json.Unmarshal(content, &request) // The worker refuses what is malformed.
		fields[name], _ = json.Marshal(append(request.Values.Names(), request.Restore...))
		hidden = true
	}
	if !hidden {
		return string(parameters)
	}
	shown, _ := json.Marshal(fields) // It was valid JSON before.
	return string(shown)
}
