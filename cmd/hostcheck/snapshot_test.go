package main

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/node"
)

func TestSnapshotExitCodes(t *testing.T) {
	// This machine has no /run/hostcheck/node.json.
	if err := takeSnapshot(context.Background(), false); err == nil {
		t.Error("a node that was never configured is backed up")
	}
	// A sink that cannot be opened is told before a server is asked.
	_, err := runSnapshot(t.Context(), node.Identity{Snapshot: &node.Snapshot{Token: "file:/absent", Sinks: []node.SnapshotSink{{Type: "tape"}}}}, true, slog.New(slog.DiscardHandler))
	if err == nil || !strings.Contains(err.Error(), "cannot read the token for snapshots") {
		t.Errorf("got %v", err)
	}
}

func TestPrintSnapshot(t *testing.T) {
	at := time.Date(2026, 11, 22, 20, 0, 0, 0, time.UTC)
	for want, r := range map[string]snapshot.Result{
		"this node is not the active node":          {At: at},
		"file:/x: a, 7 bytes, verified":             {At: at, Active: true, Began: at, Sinks: []snapshot.SinkResult{{Sink: "file:/x", Archive: "a", Bytes: 7, Taken: at, Stored: true}}},
		"no snapshot due, the last one is a\n":      {At: at, Active: true, Sinks: []snapshot.SinkResult{{Sink: "file:/x", Archive: "a", Taken: at}}},
		"file:/x: NOT BACKED UP: disk full":         {At: at, Active: true, Began: at, Sinks: []snapshot.SinkResult{{Sink: "file:/x", Error: "disk full"}}},
		"7 of other clusters, 0 unverified, 1 with": {At: at, Active: true, Sinks: []snapshot.SinkResult{{Sink: "file:/x", Ignored: &snapshot.Ignored{OtherCluster: 7, WrongDate: 1}}}},
		"deleted 2 expired files\n":                 {At: at, Active: true, Sinks: []snapshot.SinkResult{{Sink: "file:/x", Removed: 2}}},
	} {
		var out strings.Builder
		printSnapshot(&out, r)
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q lacks %q", out.String(), want)
		}
	}
}
