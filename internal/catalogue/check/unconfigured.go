package check

import (
	"encoding/json"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// ConfigureErrorPath contains the [ConfigureFailure] of the last run of hostcheck configure. It does not exist after a run that has succeeded.
const ConfigureErrorPath = "/run/hostcheck/configure-error"

// ConfigureFailure is an error of hostcheck configure.
type ConfigureFailure struct {
	Text    string `json:"text"` // each message with its hint
	Message string `json:"message"`
	Hint    string `json:"hint,omitempty"`
}

// EncodeConfigureFailure returns the content of [ConfigureErrorPath].
func EncodeConfigureFailure(err error) []byte {
	record, _ := json.Marshal(ConfigureFailure{hints.Render(err), hints.Line(err), hints.Of(err)}) // Strings cannot fail.
	return record
}

// DecodeConfigureFailure reads the content of [ConfigureErrorPath]. In a capture, that is plain text.
func DecodeConfigureFailure(record []byte) ConfigureFailure {
	var f ConfigureFailure
	if json.Unmarshal(record, &f) != nil {
		text := strings.TrimSpace(string(record))
		return ConfigureFailure{Text: text, Message: text}
	}
	return f
}

// notConfigured stands between an observation and the error of hostcheck configure.
const notConfigured = ", because hostcheck configure has failed: "

// ConfigureError returns the error of hostcheck configure that an observed value contains, or an empty string.
func ConfigureError(got string) string {
	_, reason, _ := strings.Cut(got, notConfigured)
	return reason
}

// explainAbsent adds the error of hostcheck configure to the observation that one of its files is absent. Nobody can log in to read the journal,
// so the report has to say what the node is waiting for.
func explainAbsent(res control.Resource, obs []control.Observation, h host.Host) []control.Observation {
	if file, ok := res.(*resource.File); !ok || !file.Runtime {
		return obs
	}
	for i, o := range obs {
		if o.Outcome != control.Fail || o.Got != "absent" {
			continue
		}
		if record, err := h.ReadFile(ConfigureErrorPath); err == nil {
			obs[i].Got += notConfigured + strings.Join(strings.Fields(DecodeConfigureFailure(record).Text), " ")
		}
	}
	return obs
}
