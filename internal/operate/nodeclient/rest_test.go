package nodeclient_test

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

func TestOnlyRepeatedSlowLooksMakeAClientRest(t *testing.T) {
	const fast = 10 * time.Millisecond
	var rest nodeclient.Rest
	for i, c := range []struct{ look, want time.Duration }{
		{fast, 0},
		{3 * time.Second, 4 * fast},
		{fast, 4 * fast},
		{2 * time.Second, 4 * fast},
		{3 * time.Second, 8 * time.Second},
		{time.Minute, 12 * time.Second},
		{time.Minute, 30 * time.Second},
	} {
		if got := rest.After(c.look); got != c.want {
			t.Errorf("after look %d: got %s, want %s", i, got, c.want)
		}
	}
}

func TestWaitingForASilentNodeCountsAsRest(t *testing.T) {
	for look, want := range map[time.Duration]time.Duration{5 * time.Second: 0, time.Second: 2 * time.Second} {
		var rest nodeclient.Rest
		rest.After(look)
		if got := rest.AfterSilence(look); got != want {
			t.Errorf("after %s: got %s, want %s", look, got, want)
		}
	}
}
