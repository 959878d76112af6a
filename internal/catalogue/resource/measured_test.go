package resource_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/eventlog"
	logs "github.com/strongroom/strongroom/internal/base/eventlog/eventlogtest"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host/hosttest"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

func TestMeasured(t *testing.T) {
	m := &resource.Measured{Credential: "strongroom.measurements"}
	const statement, pcr = "/run/hostcheck/strongroom.measurements", "/sys/class/tpm/tpm0/pcr-sha256/"
	a, b, c, d := strings.Repeat("aa", 32), strings.Repeat("bb", 32), strings.Repeat("cc", 32), strings.Repeat("dd", 32)
	text := `{"schema": "strongroom.measurements/v1", "kernels": [
		{"name": "netboot", "pcr4": "` + d + `", "pcr11": [{"sha256": "` + d + `"}]},
		{"name": "disk", "pcr4": "` + a + `", "pcr11": [{"phase": "", "sha256": "` + d + `"}, {"phase": "ready", "sha256": "` + c + `"}], "firmware": [{"name": "x", "pcr7": "` + b + `"}]}]}`
	node := func(pcr4, pcr7, pcr11 string) *hosttest.Host {
		return hosttest.New().File(statement, text).File(pcr+"4", strings.ToUpper(pcr4)+"\n").File(pcr+"7", strings.ToUpper(pcr7)+"\n").File(pcr+"11", strings.ToUpper(pcr11)+"\n")
	}
	expect(t, m, node(a, b, c), control.Pass, "pcr-sha256/11")
	expect(t, m, node(a, b, c).File(statement, "\xef\xbb\xbf"+strings.ReplaceAll(text, a, strings.ToUpper(a))), control.Pass, "pcr-sha256/11") // edited in Notepad
	expect(t, m, node(d, b, d), control.Pass, "pcr-sha256/11")                                                                                 // the other kernel, whose firmware nobody has told
	expect(t, m, node(d, b, c), control.Fail, "pcr-sha256/4")                                                                                  // one kernel's program, the other's sections
	expect(t, m, node(a, c, c), control.Fail, "pcr-sha256/7")
	expect(t, m, node(a, b, b), control.Fail, "pcr-sha256/11")
	expect(t, m, node(a, b, c).Remove(pcr+"11"), control.Fail, "absent")
	expect(t, m, node(a, b, c).FailFile(pcr+"4", errDenied), control.Unknown, "permission denied")
	expect(t, m, node(a, b, c).Remove(statement), control.NotApplicable, "no credential")
	expect(t, m, node(a, b, c).FailFile(statement, errDenied), control.Unknown, "permission denied")
	expect(t, m, node(a, b, c).File(statement, "{}"), control.Unknown, "schema")
	expect(t, m, node(a, b, c).File(statement, strings.ReplaceAll(text, "pcr11", "pcr12")), control.Unknown, "PCR 11")
	if (&resource.Measured{Credential: "../x"}).Validate() == nil {
		t.Error("a path is accepted as the name of a credential")
	}
}

func TestMeasuredReadsTheEventLogOfOtherFirmware(t *testing.T) {
	m := &resource.Measured{Credential: "strongroom.measurements"}
	keys := logs.Boot(true, "db", []byte("certificate"))
	image := logs.Log{logs.Separator(4), logs.Program([32]byte{1}), logs.Action(11, "sections")}
	baked := slices.Concat(keys, logs.Log{logs.Action(4, "Calling EFI Application from Boot Option")}, image)
	measurements := fmt.Sprintf(`{"schema": "strongroom.measurements/v1", "kernels": [
		{"pcr4": "%x", "pcr11": [{"sha256": "%x"}], "firmware": [{"pcr7": "%x"}]}]}`, baked.PCR(4), baked.PCR(11), baked.PCR(7))
	node := func(parts ...logs.Log) *hosttest.Host {
		log := slices.Concat(parts...)
		h := hosttest.New().File("/run/hostcheck/strongroom.measurements", measurements).File(eventlog.Path, string(log.Bytes()))
		for _, pcr := range []int{4, 7, 11} {
			h.File(fmt.Sprint("/sys/class/tpm/tpm0/pcr-sha256/", pcr), fmt.Sprintf("%X\n", log.PCR(pcr)))
		}
		return h
	}
	other := logs.Log{logs.Program([32]byte{2})}
	expect(t, m, node(keys, image), control.Pass, "pcr-sha256/4")
	expect(t, m, node(logs.Log{logs.Action(7, "DMA Protection Disabled")}, baked), control.Pass, "pcr-sha256/7")
	expect(t, m, node(baked).FailFile(eventlog.Path, errDenied), control.Pass, "pcr-sha256/4")
	expect(t, m, node(keys, other, image), control.Fail, "before the image")
	expect(t, m, node(keys, other, image).File(eventlog.Path, string(baked.Bytes())), control.Fail, "does not match PCR 4")
	expect(t, m, node(keys, image).Remove(eventlog.Path), control.Fail, "no event log")
	expect(t, m, node(keys, image).FailFile(eventlog.Path, errDenied), control.Unknown, "permission denied")
}

func FuzzParseMeasurements(f *testing.F) {
	f.Add([]byte(`{"schema": "strongroom.measurements/v1", "kernels": [{"pcr11": [{"sha256": "01"}]}]}`))
	f.Add([]byte(`{"schema": "strongroom.measurements/v1", "kernels": [{"pcr4": "00", "pcr11": []}]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		kernels, err := resource.ParseMeasurements(text)
		if err != nil {
			return
		}
		for _, k := range kernels {
			if len(k.PCRs[11]) == 0 {
				t.Error("a kernel without value of PCR 11 would pass")
			}
		}
	})
}
