package version

import (
	"runtime/debug"
	"testing"
)

func TestOf(t *testing.T) {
	if got := Of("1.2.3"); got != "1.2.3" {
		t.Errorf("got %s instead of the linker's version", got)
	}
	if got := Of(""); got == "" {
		t.Error("no version")
	}
}

func TestRecorded(t *testing.T) {
	const revision = "e182f7c1d2b3a4958677e182f7c1d2b3a4958677"
	for _, tt := range []struct{ module, revision, modified, want string }{
		{"v1.4.0", "", "", "1.4.0"},
		{"v1.4.0-rc.1", "", "", "1.4.0-rc.1"},
		{"v1.4.0", revision, "false", "1.4.0"},
		{"v1.4.0+dirty", revision, "true", Development + "+ge182f7c.dirty"},
		{"v0.0.0-20260131120000-e182f7c1d2b3", "", "", Development + "+ge182f7c"},
		{"v1.4.1-0.20260131120000-e182f7c1d2b3", "", "", "1.4.1-dev+ge182f7c"},
		{"v0.0.0-20260131120000-e182f7c1d2b3+dirty", revision, "true", Development + "+ge182f7c.dirty"},
		{"(devel)", revision, "false", Development + "+ge182f7c"},
		{"(devel)", "", "", Development},
		{"", "", "", Development},
	} {
		info := &debug.BuildInfo{Main: debug.Module{Version: tt.module}}
		if tt.revision != "" {
			info.Settings = []debug.BuildSetting{{Key: "vcs.revision", Value: tt.revision}, {Key: "vcs.modified", Value: tt.modified}}
		}
		if got := recorded(info); got != tt.want {
			t.Errorf("%+v: got %s", tt, got)
		}
	}
}
