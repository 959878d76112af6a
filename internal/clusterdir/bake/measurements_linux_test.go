package bake

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image/measure"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestCloneKnowsTheMeasurementsOfItsImages(t *testing.T) {
	b := newBench(t)
	t.Setenv("DURING_BAKE", `mkdir -p out/image; printf '{"schema": "strongroom.measurements/v1", "version": "%s", "root_hash": "%.64s",
	"kernels": [{"name": "disk", "certificate": "%064d", "pcr11": [{"phase": ""}]}]}' \
	"${4#*=}" "$(echo "$4 $HOST_TOOLS" | sha256sum)" 1 >out/image/measurements.json`)
	known := func(c *computer) string {
		current, earlier, err := Measurements(c.Dir)
		must.NoError(t, err)
		return fmt.Sprint(serialsOf(current), serialsOf(earlier))
	}
	wantEqual(t, "the images before a bake", known(b.computer), "[] []")
	for i, want := range []string{"[1] []", "[1 2] []", "[2 3] [1]"} {
		b.write("image/motd", strings.Repeat("x", i))
		b.up()
		wantEqual(t, "the images of a clone", known(b.clone()), want)
	}
	b.remove(MeasurementsDir)
	wantEqual(t, "the images with only the last bake", known(b.computer), "[3] []")

	b.write(MeasurementsDir+"/4.json", "<<<<<<<")
	_, _, err := Measurements(b.Dir)
	wantText(t, hints.Render(err), "4.json", "version control")
}

func serialsOf(images []measure.Statement) (serials []int64) {
	for _, s := range images {
		serials = append(serials, Serial(s.Version))
	}
	return serials
}
