package main

import (
	"encoding/json"
	"io"

	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/unmanaged"
)

type explainedControl struct {
	ID        string           `json:"id"`
	Title     string           `json:"title"`
	Severity  control.Severity `json:"severity"`
	Stage     control.Stage    `json:"stage"`
	Guide     []string         `json:"guide,omitempty"`
	Refs      []string         `json:"refs,omitempty"`
	Rationale string           `json:"rationale"`
	Fix       string           `json:"fix,omitempty"`
	Waiver    *control.Waiver  `json:"waiver,omitempty"`
	// Resources are the required state: the fields of each resource, under the name of its kind.
	Resources []map[string]json.RawMessage `json:"resources,omitempty"`
}

// explainJSON writes controls of a baseline for programs.
func explainJSON(w io.Writer, b *baseline.Baseline, controls []control.Control) error {
	list := make([]explainedControl, len(controls))
	for i, c := range controls {
		list[i] = explainedControl{
			ID: c.ID, Title: c.Title, Severity: c.Severity, Stage: c.Stage, Guide: c.Guide, Refs: c.Refs,
			Rationale: c.Rationale, Fix: c.Fix, Waiver: b.Waiver(c.ID),
		}
		if b.Profile.Layout == unmanaged.Layout {
			continue // its checks are code, without a state to print
		}
		for _, r := range c.Resources {
			fields, err := baseline.Fields(r)
			if err != nil {
				return err
			}
			list[i].Resources = append(list[i].Resources, map[string]json.RawMessage{r.Key().Kind: []byte(fields)})
		}
	}
	return commandline.WriteJSON(w, struct {
		Schema   string             `json:"schema"`
		Controls []explainedControl `json:"controls"`
	}{"strongroom.controls/v1", list})
}
