package modules_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/terraform"
)

func TestAWSModulePassesItsTests(t *testing.T) {
	eachProgram(t, func(t *testing.T, program terraform.Program) {
		module := terraform.New(t, program, "modules/aws", "aws", "time")
		module.Init()
		if out := module.Run("test"); strings.Contains(out, " 0 passed") {
			t.Errorf("the module has no tests:\n%s", out)
		}
		example := terraform.New(t, program, "examples/aws", "aws", "time")
		example.Init()
		if out := example.Run("validate"); strings.Contains(out, "Warning") {
			t.Error(out)
		}
	})
}
