package modules_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/catalogue/check/checktest"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/testkit/terraform"
	"github.com/strongroom/strongroom/internal/testkit/testsuite"
)

// eachProgram runs a test with Terraform, and in `make test-slow` with OpenTofu too.
func eachProgram(t *testing.T, test func(*testing.T, terraform.Program)) {
	programs := []terraform.Program{terraform.Terraform}
	if testsuite.Slow {
		programs = append(programs, terraform.OpenTofu)
	}
	for _, program := range programs {
		t.Run(string(program), func(t *testing.T) { test(t, program) })
	}
}

// checkNodeConfig fails unless `imagebuild node check` accepts a node.hcl.
func checkNodeConfig(t *testing.T, text string) validate.Result {
	t.Helper()
	return checkForImage(t, text, feature.Oldest)
}

func checkForImage(t *testing.T, text string, level feature.Level) validate.Result {
	t.Helper()
	profile := checktest.Compile(t, checktest.Profile()).Profile
	image := validate.Image{Server: checktest.Product(t, profile), Parameters: profile.Parameters, Level: level, InCloud: true}
	result, err := validate.Check("node.hcl", []byte(text), image)
	if err != nil || !result.Valid {
		t.Errorf("node check: %v %v\n%s", err, result.Mistakes, text)
	}
	return result
}

func TestConfigurationsAreFormatted(t *testing.T) {
	w := terraform.New(t, terraform.Terraform, ".")
	w.Run("fmt", "-check", "-diff", "-recursive")
}
