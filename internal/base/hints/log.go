package hints

import (
	"io"
	"log/slog"
)

// NewTextHandler is [slog.NewTextHandler] for a log whose errors keep their hints. options may be nil.
func NewTextHandler(w io.Writer, options *slog.HandlerOptions) slog.Handler {
	if options == nil {
		options = new(slog.HandlerOptions)
	}
	own := *options
	own.ReplaceAttr = func(groups []string, a slog.Attr) slog.Attr {
		if options.ReplaceAttr != nil {
			a = options.ReplaceAttr(groups, a)
		}
		return RenderAttr(a)
	}
	return slog.NewTextHandler(w, &own)
}

// RenderAttr applies [Render] to an attribute whose value is an error.
func RenderAttr(a slog.Attr) slog.Attr {
	if err, ok := a.Value.Any().(error); ok {
		return slog.String(a.Key, Render(err))
	}
	return a
}
