package fleet

import (
	"encoding/json"
	"io"
)

// Schema versions the output of WriteJSON.
const Schema = "strongroom.fleet/v1"

// WriteJSON writes a fleet for programs.
func WriteJSON(w io.Writer, f *Fleet) error {
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	return encoder.Encode(struct {
		Schema string `json:"schema"`
		*Fleet
	}{Schema, f})
}
