package eventlog_test

import (
	"crypto/sha256"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/eventlog"
	logs "github.com/strongroom/strongroom/internal/base/eventlog/eventlogtest"
)

var (
	own     = logs.Certificate("Own", 1)
	renewed = logs.Certificate("Own", 2)
	vendor  = logs.Certificate("Vendor", 1)
)

func verdict(log []byte, pcr7 eventlog.Digest, signers ...eventlog.Digest) string {
	boot, err := eventlog.ReadSecureBoot(log, pcr7)
	if err != nil {
		return err.Error()
	}
	if !boot.On {
		return "turned off"
	}
	if err := boot.CheckAuthorities(signers); err != nil {
		return err.Error()
	}
	return "passes"
}

func TestAuthoritiesOfHonestLogs(t *testing.T) {
	boot := func(used ...[]byte) logs.Log { return logs.Boot(true, "", used...) }
	early := func(e logs.Event) logs.Log { return slices.Insert(boot(own), 5, e) }
	action := func(text string) logs.Event { return logs.Action(7, text) }
	for name, c := range map[string]struct {
		log  logs.Log
		want string
	}{
		"only the image":              {boot(own), "passes"},
		"measured for each program":   {boot(own, own), "passes"},
		"an option ROM":               {boot(vendor, own), `("Vendor")`},
		"before the separator":        {early(boot(vendor)[6]), `("Vendor")`},
		"allowed by its digest":       {boot(make([]byte, 32), own), "passes"},
		"an unreadable entry":         {boot(vendor[1:], own), "an entry of db"},
		"no authority":                {boot(), "does not measure"},
		"shim":                        {append(boot(own), logs.Variable(logs.TypeAuthority, "MokListRT", own)), "MokListRT"},
		"a further setting":           {early(logs.Variable(logs.TypeSetting, "dbt", nil)), "passes"},
		"no DMA protection":           {early(action("DMA Protection Disabled")), "passes"},
		"the same with a NUL":         {early(action("DMA Protection Disabled\x00")), "passes"},
		"the other separator":         {slices.Replace(boot(own), 5, 6, action("\xff\xff\xff\xff")), "passes"},
		"a debugger":                  {early(action("UEFI Debug Mode")), "debug mode"},
		"off":                         {logs.Boot(false, ""), "turned off"},
		"off, and then imitated":      {append(logs.Boot(false, ""), boot(own)...), "turned off"},
		"turned off later":            {append(boot(own), logs.Boot(false, "")[0]), "turned off"},
		"a state after the separator": {append(boot()[1:], boot(own)...), "does not show"},
		"nothing measured":            {nil, "does not show"},
	} {
		for _, signers := range [][]eventlog.Digest{nil, {sha256.Sum256(own)}} {
			if got := verdict(c.log.Bytes(), c.log.PCR(7), signers...); !strings.Contains(got, c.want) {
				t.Errorf("%s, with %d signers: got %q, want %q", name, len(signers), got, c.want)
			}
		}
	}
}

func TestNameCountsOnlyIfTheSignersAreUnknown(t *testing.T) {
	log := logs.Boot(true, "", own, renewed)
	if got := verdict(log.Bytes(), log.PCR(7)); got != "passes" {
		t.Error(got)
	}
	if verdict(log.Bytes(), log.PCR(7), sha256.Sum256(renewed)) == "passes" {
		t.Error("another certificate with the signer's name passes")
	}
}

func TestEditedLogHidesNothing(t *testing.T) {
	good := logs.Boot(true, "", own)
	for _, honest := range []logs.Log{logs.Boot(true, "", vendor, own), append(logs.Boot(false, ""), good...)} {
		for i, e := range honest {
			edits := []logs.Event{{PCR: 6, Type: e.Type, Digest: e.Digest, Data: e.Data}}
			for _, kind := range []uint32{logs.TypeNoAction, logs.TypeSeparator, logs.TypeSetting, logs.TypeAction, logs.TypeAuthority} {
				for _, source := range append(logs.Log{e, {}}, good...) {
					edits = append(edits, logs.Event{PCR: 7, Type: kind, Digest: e.Digest, Data: source.Data})
				}
			}
			for _, edit := range edits {
				edited := slices.Clone(honest)
				edited[i] = edit
				if verdict(edited.Bytes(), honest.PCR(7)) == "passes" {
					t.Errorf("the log passes with event %d as %+v", i, edit)
				}
			}
		}
	}
}

func TestHiddenStateIsNotTakenFromALaterEvent(t *testing.T) {
	log := append(logs.Boot(false, "")[:1], logs.Boot(true, "", own)...)
	log[0].Data = nil
	if boot, err := eventlog.ReadSecureBoot(log.Bytes(), log.PCR(7)); err == nil {
		t.Errorf("got %+v", boot)
	}
}

func TestTruncatedLogIsRefused(t *testing.T) {
	log := logs.Boot(true, "", own)
	content := log.Bytes()
	for size := range len(content) {
		if _, err := eventlog.ReadSecureBoot(content[:size], log.PCR(7)); err == nil {
			t.Errorf("%d of %d bytes are accepted", size, len(content))
		}
	}
}

func FuzzReadSecureBoot(f *testing.F) {
	foreign := logs.Boot(true, "", vendor, own)
	f.Add(foreign.Bytes())
	f.Add(foreign[6].Data)
	f.Fuzz(func(t *testing.T, input []byte) {
		if verdict(input, foreign.PCR(7)) == "passes" {
			t.Error("a log hides the foreign authority")
		}
		longer := append(slices.Clone(foreign), logs.Measure(7, logs.TypeAuthority, input))
		if verdict(longer.Bytes(), longer.PCR(7)) == "passes" {
			t.Error("a later event hides the foreign authority")
		}
	})
}
