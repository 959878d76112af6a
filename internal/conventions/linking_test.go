package conventions

import (
	"debug/elf"
	"debug/gosym"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/tooltest"
)

// packagesOf returns all packages of a program, including those of libraries.
func packagesOf(t *testing.T, program string) []goPackage {
	t.Helper()
	return list(t, "-deps", module+"cmd/"+program)
}

func TestHostcheckLinksNoLayerOfTheWorkstation(t *testing.T) {
	for _, p := range packagesOf(t, "hostcheck") {
		name, ours := strings.CutPrefix(p.ImportPath, module)
		if ours && name != "cmd/hostcheck" && layer(t, name) < slices.Index(layers, "agent") {
			t.Errorf("hostcheck links %s, which does not run on a node", name)
		}
	}
}

func TestProgramsLinkNoCodeForTests(t *testing.T) {
	for _, program := range []string{"hostcheck", "imagebuild"} {
		for _, p := range packagesOf(t, program) {
			name, ours := strings.CutPrefix(p.ImportPath, module)
			if ours && (forTestsOnly(name) || slices.Contains(p.Imports, "testing")) {
				t.Errorf("%s links %s, which is for tests", program, name)
			}
		}
	}
}

// acceptedImporters are the only packages in hostcheck that may import these parts of Go's library. The manual repeats
// the list in docs/development/code.md.
var acceptedImporters = map[string][]string{
	"os/exec": {"github.com/godbus/dbus/v5", "github.com/hashicorp/go-sockaddr",
		module + "internal/agent/logs", module + "internal/agent/operator/rebind", module + "internal/cluster/selfunseal", "golang.org/x/sys/execabs"},
	"text/template": {"github.com/spf13/cobra", "github.com/xeipuuv/gojsonschema"},
	"html/template": nil,
	"plugin":        nil,
}

func TestOnlyAcceptedLibrariesBringExecAndTemplatesIntoHostcheck(t *testing.T) {
	all := packagesOf(t, "hostcheck")
	for restricted, accepted := range acceptedImporters {
		var importers []string
		for _, p := range all {
			if slices.Contains(p.Imports, restricted) {
				importers = append(importers, p.ImportPath)
			}
		}
		slices.Sort(importers)
		if !slices.Equal(importers, accepted) {
			t.Errorf("in hostcheck, %s is imported by %v, want %v", restricted, importers, accepted)
		}
	}
}

// budgets limit the size of the programs. "The size of imagebuild" in docs/development/code.md#design-decisions explains what makes them jump.
var budgets = []struct {
	program   string
	megabytes int64
	// unused are functions that nothing calls. Each shows that the linker keeps many others too.
	unused []string
}{
	{"hostcheck", 40, []string{
		"filippo.io/age/plugin.openClientConnection", // the only user of execabs
		"text/template.(*state).evalField",
		"github.com/aws/aws-sdk-go-v2/service/s3.(*Client).PutBucketWebsite",
	}},
	{"imagebuild", 85, []string{
		"github.com/aws/aws-sdk-go-v2/service/ec2.(*Client).CreateVpc",
		"github.com/aws/aws-sdk-go-v2/service/autoscaling.(*Client).PutScalingPolicy",
		"github.com/stmcginnis/gofish.(*Service).Chassis",
		// These two would call the downloaders that go.work leaves out.
		"github.com/hashicorp/packer-plugin-sdk/multistep/commonsteps.(*StepDownload).Run",
		"github.com/hashicorp/packer-plugin-sdk/multistep/commonsteps.(*ISOConfig).Prepare",
		// This one would need the XML parser that go.work leaves out.
		"github.com/hashicorp/packer-plugin-sdk/communicator.(*StepConnectWinRM).Run",
	}},
}

func TestProgramsStayWithinTheirSize(t *testing.T) {
	for _, budget := range budgets {
		t.Run(budget.program, func(t *testing.T) {
			path := tooltest.Program(t, budget.program)
			info, err := os.Stat(path)
			if err != nil {
				t.Fatal(err)
			}
			if info.Size() > budget.megabytes*1e6 {
				t.Errorf("the program has %d bytes, want at most %d MB", info.Size(), budget.megabytes)
			}
			table := functions(t, path)
			for _, name := range budget.unused {
				if table.LookupFunc(name) != nil {
					t.Errorf("the linker keeps %s; go build -ldflags=-dumpdep shows why", name)
				}
			}
		})
	}
}

// Several processes of hostcheck run on every node, and each of them pays for the initialisation of all packages. Unlike
// the resident memory, this figure does not depend on the kernel's page cache.
func TestHostcheckAllocatesLittleBeforeMain(t *testing.T) {
	const limit = 2 << 20
	version := exec.CommandContext(t.Context(), tooltest.Program(t, "hostcheck"), "version")
	version.Env = []string{"GODEBUG=inittrace=1"}
	trace, err := version.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, trace)
	}
	total := 0
	for _, match := range regexp.MustCompile(`(\d+) bytes,`).FindAllSubmatch(trace, -1) {
		size, err := strconv.Atoi(string(match[1]))
		if err != nil {
			t.Fatal(err)
		}
		total += size
	}
	if total == 0 || total > limit {
		t.Errorf("the packages allocate %d bytes, want at most %d; use lazy.Regexp or sync.OnceValue\n%s", total, limit, trace)
	}
}

// functions reads the table of functions, which a stripped program keeps for its stack traces.
func functions(t *testing.T, program string) *gosym.Table {
	t.Helper()
	file, err := elf.Open(program)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	lines, err := file.Section(".gopclntab").Data()
	if err != nil {
		t.Fatal(err)
	}
	table, err := gosym.NewTable(nil, gosym.NewLineTable(lines, file.Section(".text").Addr))
	if err != nil {
		t.Fatal(err)
	}
	if table.LookupFunc("github.com/spf13/cobra.(*Command).ExecuteC") == nil {
		t.Fatal("the table of functions lacks a method that both programs call")
	}
	return table
}
