package image

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/strongroom/strongroom/internal/base/text"
)

// TimingsName is the file with the duration of each step. It is not part of the manifest, which is reproducible.
const TimingsName = "timings.json"

const timingsSchema = "strongroom.timings/v1"

// storedFinalize is the released name of stepFinalize in timings.json.
const storedFinalize = "seal"

type timings struct {
	Schema string   `json:"schema"`
	Steps  []timing `json:"steps"`
}

type timing struct {
	Step    string  `json:"step"`
	Seconds float64 `json:"seconds"`
}

// WriteTimings writes the durations into a directory.
func WriteTimings(dir string, steps []StepTime) error {
	t := timings{Schema: timingsSchema}
	for _, s := range steps {
		if s.Step == stepFinalize {
			s.Step = storedFinalize
		}
		t.Steps = append(t.Steps, timing{s.Step, s.Duration.Seconds()})
	}
	text, err := json.MarshalIndent(t, "", " ")
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, TimingsName), append(text, '\n'), 0o644); err != nil {
		return fmt.Errorf("cannot write the bake's timings: %w", err)
	}
	return nil
}

// ReadTimings reads the file of WriteTimings. It returns nil if there is none.
func ReadTimings(dir string) ([]StepTime, error) {
	content, err := text.ReadFile(filepath.Join(dir, TimingsName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the bake's timings: %w", err)
	}
	var t timings
	if err := json.Unmarshal(content, &t); err != nil || t.Schema != timingsSchema {
		return nil, fmt.Errorf("cannot read the bake's timings: %s does not have schema %s", TimingsName, timingsSchema)
	}
	var steps []StepTime
	for _, s := range t.Steps {
		if s.Step == storedFinalize {
			s.Step = stepFinalize
		}
		steps = append(steps, StepTime{s.Step, time.Duration(s.Seconds * float64(time.Second))})
	}
	return steps, nil
}
