package publish

import "strings"

// TerraformText escapes ${ and %{, which begin a template in Terraform's JSON.
func TerraformText(s string) string {
	return strings.NewReplacer("${", "$${", "%{", "%%{").Replace(s)
}
