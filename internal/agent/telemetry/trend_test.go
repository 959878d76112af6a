package telemetry

import (
	"testing"
	"time"
)

func TestTrendNeedsAnHourAndForgetsAfterSix(t *testing.T) {
	var history trend
	began := time.Now()
	fills := func(after time.Duration, available uint64) bool {
		space := Filesystem{Size: 2000, Available: available}
		history.add(began.Add(after), space)
		return history.fillsWithin(fillingHorizon, began.Add(after), space)
	}
	if fills(0, 1000) || fills(30*time.Minute, 900) {
		t.Error("half an hour is a trend")
	}
	if !fills(2*time.Hour, 900) {
		t.Error("a tenth in two hours does not fill the partition")
	}
	if fills(7*time.Hour, 899) {
		t.Error("the growth of seven hours ago counts")
	}
}
