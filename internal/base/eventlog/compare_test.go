package eventlog_test

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/eventlog"
	logs "github.com/strongroom/strongroom/internal/base/eventlog/eventlogtest"
)

var (
	calling   = logs.Action(4, "Calling EFI Application from Boot Option")
	returning = logs.Action(4, "Returning from EFI Application from Boot Option")
	separator = logs.Separator(4)
	loader    = logs.Program(eventlog.Digest{1})
	kernel    = logs.Program(eventlog.Digest{2})
	stranger  = logs.Program(eventlog.Digest{3})

	// baked is the boot that the measurements describe.
	baked = append(logs.Boot(true, "db", own), calling, separator, loader, kernel)
)

func compare(log []byte, register int, value eventlog.Digest) string {
	isExpected := func(d eventlog.Digest) bool { return d == baked.PCR(register) }
	if err := eventlog.Compare(log, register, value, isExpected); err != nil {
		return err.Error()
	}
	return "passes"
}

type comparison struct {
	log  logs.Log
	want string
}

func compareAll(t *testing.T, register int, cases map[string]comparison) {
	t.Helper()
	for name, c := range cases {
		if got := compare(c.log.Bytes(), register, c.log.PCR(register)); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestProgramsAreComparedOnAnyFirmware(t *testing.T) {
	after := func(preamble ...logs.Event) logs.Log { return append(preamble, loader, kernel) }
	action := func(text string) logs.Event { return logs.Action(4, text) }
	earlier := fmt.Sprintf("before the image, with the digest %x", stranger.Digest)
	compareAll(t, 4, map[string]comparison{
		"the reference":              {after(calling, separator), "passes"},
		"no action":                  {after(separator), "passes"},
		"no preamble":                {after(), "passes"},
		"the separator first":        {after(separator, calling), "passes"},
		"the other separator":        {after(calling, action("\xff\xff\xff\xff")), "passes"},
		"an action with a NUL":       {after(action("Calling EFI Application from Boot Option\x00"), separator), "passes"},
		"a boot option that failed":  {after(calling, separator, returning, calling), "passes"},
		"omitted attempts":           {after(action("BOOT ATTEMPTS OMITTED"), separator), "passes"},
		"the boot option's name":     {after(calling, action("Booting to Boot000A Option"), separator), "passes"},
		"a program of the firmware":  {after(stranger, calling, separator), earlier},
		"another boot loader":        {after(separator, stranger), earlier},
		"a program that returned":    {after(calling, separator, stranger, returning, calling), earlier},
		"a program that imitates":    {after(separator, stranger, calling, separator), earlier},
		"an error of the firmware":   {after(action("\x01\x00\x00\x00")), "before the image"},
		"an unknown text":            {after(separator, action("Booting BCV Device 80h")), "before the image"},
		"more than the option":       {after(separator, action("Booting to Boot0001 Option\nMZ")), "before the image"},
		"the image twice":            {after(separator, loader, kernel), "before the image"},
		"another kernel":             {logs.Log{separator, loader, stranger}, "other software"},
		"a program in between":       {logs.Log{separator, loader, stranger, kernel}, "other software"},
		"a program afterwards":       {append(after(separator), stranger), "other software"},
		"a loader that has returned": {logs.Log{calling, separator, loader, returning, calling, kernel}, "other software"},
		"another order":              {logs.Log{separator, kernel, loader}, "other software"},
		"only the loader":            {logs.Log{separator, loader}, "other software"},
		"no program":                 {logs.Log{calling, separator}, "no program"},
		"nothing measured":           {nil, "no program"},
	})
}

func TestSecureBootIsComparedOnAnyFirmware(t *testing.T) {
	boot := func(used ...[]byte) logs.Log { return logs.Boot(true, "db", used...) }
	early := func(events ...logs.Event) logs.Log { return slices.Insert(boot(own), 5, events...) }
	setting := func(name string, value ...byte) logs.Event { return logs.Variable(logs.TypeSetting, name, value) }
	optionROM := make([]byte, sha256.Size)
	compareAll(t, 7, map[string]comparison{
		"the reference":             {boot(own), "passes"},
		"measured for each program": {boot(own, own), "passes"},
		"empty further lists":       {early(setting("dbt"), setting("dbr")), "passes"},
		"the modes":                 {early(setting("AuditMode", 0), setting("DeployedMode", 1)), "passes"},
		"no DMA protection":         {early(logs.Action(7, "DMA Protection Disabled")), "passes"},
		"the other separator":       {slices.Replace(boot(own), 5, 6, logs.Action(7, "\xff\xff\xff\xff")), "passes"},
		"allowed by its digest":     {early(boot(optionROM)[6]), "passes"},
		"only by its digest":        {boot(optionROM), "other keys"},
		"further keys":              {early(setting("dbt", 1)), "other keys"},
		"audit mode":                {early(setting("AuditMode", 1)), "other keys"},
		"another db":                {logs.Boot(true, "other", own), "other keys"},
		"no dbx":                    {slices.Delete(boot(own), 4, 5), "other keys"},
		"a foreign authority":       {boot(vendor, own), "other keys"},
		"a later one":               {boot(own, vendor, own), "other keys"},
		"a signed driver":           {early(boot(own)[6]), "other keys"},
		"no authority":              {boot(), "other keys"},
		"a debugger":                {early(logs.Action(7, "UEFI Debug Mode")), "debug mode"},
		"an unknown event":          {early(logs.Action(7, "something")), "unknown event"},
		"shim":                      {append(boot(own), logs.Variable(logs.TypeAuthority, "MokListRT", own)), "MokListRT"},
		"off":                       {logs.Boot(false, "db"), "without Secure Boot"},
		"off, and then imitated":    {append(logs.Boot(false, "db"), boot(own)...), "SecureBoot"},
	})
}

func TestOtherRegistersAreComparedExactly(t *testing.T) {
	compareAll(t, 12, map[string]comparison{
		"nothing added": {nil, "passes"},
		"a separator":   {logs.Log{logs.Separator(12)}, "other software"},
	})
}

// foreignBoot is the baked boot after a stranger's program, on other firmware.
var foreignBoot = append(logs.Boot(true, "db", vendor, own), separator, stranger, loader, kernel)

func TestEditedLogHidesNoProgram(t *testing.T) {
	for i, e := range foreignBoot {
		edits := []logs.Log{nil, {calling}, {{PCR: 6, Type: e.Type, Digest: e.Digest, Data: e.Data}}}
		for _, kind := range []uint32{logs.TypeNoAction, logs.TypeSeparator, logs.TypeAction, logs.TypeSetting} {
			for _, source := range append(logs.Log{e, {}, logs.Action(4, "Booting to Boot0001 Option"), logs.Variable(kind, "dbt", nil)}, baked...) {
				edits = append(edits, logs.Log{{PCR: e.PCR, Type: kind, Digest: e.Digest, Data: source.Data}})
			}
		}
		for _, edit := range edits {
			edited := slices.Concat(foreignBoot[:i], edit, foreignBoot[i+1:])
			if compare(edited.Bytes(), e.PCR, foreignBoot.PCR(e.PCR)) == "passes" {
				t.Errorf("the log passes with event %d as %+v", i, edit)
			}
		}
	}
}

func FuzzCompare(f *testing.F) {
	f.Add(foreignBoot.Bytes())
	f.Add(baked.Bytes())
	f.Add([]byte("Booting to Boot0001 Option"))
	f.Fuzz(func(t *testing.T, input []byte) {
		for _, register := range []int{4, 7} {
			if compare(input, register, foreignBoot.PCR(register)) == "passes" {
				t.Errorf("a log hides the stranger in PCR %d", register)
			}
		}
		// Whoever makes a program knows the bytes that its digest covers, and can put them into the log.
		program := logs.Measure(4, logs.TypeAction, append([]byte("MZ"), input...))
		log := logs.Log{separator, program, loader, kernel}
		if compare(log.Bytes(), 4, log.PCR(4)) == "passes" {
			t.Error("a program passes as a text")
		}
	})
}

// BenchmarkCompare reads a log of 1 MiB.
func BenchmarkCompare(b *testing.B) {
	drivers := slices.Repeat(logs.Log{logs.Measure(2, logs.TypeAction, make([]byte, 952))}, 1024)
	log := append(drivers, separator, loader, kernel)
	content := log.Bytes()
	for b.Loop() {
		if got := compare(content, 4, log.PCR(4)); got != "passes" {
			b.Fatal(got)
		}
	}
}
