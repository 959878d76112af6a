package packer

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"strings"

	packersdk "github.com/hashicorp/packer-plugin-sdk/packer"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/safeurl"
)

// uiHandler prints records of level Info and above, and writes the rest to Packer's log (PACKER_LOG=1).
type uiHandler struct {
	ui    packersdk.Ui
	attrs []slog.Attr
}

// Logger logs to the UI of a build.
func Logger(ui packersdk.Ui) *slog.Logger { return slog.New(&uiHandler{ui: ui}) }

// Enabled accepts every record: the level only decides where it goes.
func (*uiHandler) Enabled(context.Context, slog.Level) bool { return true }

// Handle writes one record as one line.
func (h *uiHandler) Handle(_ context.Context, r slog.Record) error {
	var line strings.Builder
	line.WriteString(r.Message)
	write := func(a slog.Attr) bool {
		a = hints.RenderAttr(a)
		if a.Key == "seconds" { // a step is done
			fmt.Fprintf(&line, ": %s s", a.Value.Resolve())
		} else {
			fmt.Fprintf(&line, " %s=%s", a.Key, a.Value.Resolve())
		}
		return true
	}
	for _, a := range h.attrs {
		write(a)
	}
	r.Attrs(write)
	text := safeurl.Text(line.String())
	switch {
	case r.Level >= slog.LevelWarn:
		h.ui.Error(text)
	case r.Level >= slog.LevelInfo:
		h.ui.Say(text)
	default:
		log.Printf("[DEBUG] %s", text)
	}
	return nil
}

// WithAttrs is part of slog.Handler.
func (h *uiHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &uiHandler{ui: h.ui, attrs: append(h.attrs[:len(h.attrs):len(h.attrs)], attrs...)}
}

// WithGroup is part of slog.Handler; the UI has no groups.
func (h *uiHandler) WithGroup(string) slog.Handler { return h }
