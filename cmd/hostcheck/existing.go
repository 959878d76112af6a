package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/unmanaged"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// errNoBaseline reports a host without a baseline: not one that Strongroom has made.
var errNoBaseline = errors.New("no " + baseline.Path + " on this host")

// existingBaseline is the baseline for a host that has none. Waivers come from a file, since there is no image that could have them.
func existingBaseline(waivers string) (*baseline.Baseline, string, error) {
	guide, err := hardening.Guide()
	if err != nil {
		return nil, "", err
	}
	b := unmanaged.Baseline(guide)
	if waivers != "" {
		content, err := text.ReadFile(waivers)
		if err != nil {
			return nil, "", err
		}
		parsed, err := baseline.ParseWaivers(waivers, content)
		if err != nil {
			return nil, "", err
		}
		if err := b.Waive(parsed, control.Lapsed(time.Now())); err != nil {
			return nil, "", err
		}
		for _, notice := range b.Notices {
			fmt.Fprintln(os.Stderr, "hostcheck: "+page.Printable(notice))
		}
	}
	digest, err := b.Digest()
	return b, digest, err
}

// withToken opens this machine with the token in the environment, if there is one, so that the server's side can be checked too.
func withToken(ctx context.Context, h host.Host, log *slog.Logger) (host.Host, func()) {
	token := cmp.Or(os.Getenv("VAULT_TOKEN"), os.Getenv("BAO_TOKEN"))
	if token == "" {
		return h, func() {}
	}
	servers := unmanaged.Find(ctx, h).Servers
	i := slices.IndexFunc(servers, func(s *unmanaged.Server) bool { return s.PID != 0 })
	if i < 0 {
		return h, func() {}
	}
	var live *host.LiveHost
	api, err := servers[i].Access(h, reference.NewSecret([]byte(token)))
	if err == nil {
		live, err = host.Live(host.LiveOptions{API: api})
	}
	if err != nil {
		log.Warn("cannot use the token: what needs it stays pending", "error", err)
		return h, func() {}
	}
	return live, func() { live.Close() }
}
