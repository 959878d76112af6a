package keys

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Tasks names the withdrawn certificates that the platform's file does not revoke yet. [Plan] reports what it cannot read.
func Tasks(dir clusterdir.Directory) []clusterdir.Task {
	g, err := readGrants(dir)
	if err != nil || len(g.Withdrawn) == 0 {
		return nil
	}
	revoked := quotedSerials(dir)
	var tasks []clusterdir.Task
	for _, c := range g.Withdrawn {
		if c.hasExpired() || revoked[c.Serial] {
			continue
		}
		tasks = append(tasks, clusterdir.Task{
			Text: fmt.Sprintf("The nodes accept a withdrawn certificate of %s until %s. An admin must add %q to the list "+
				"revoked in the inventory's operator block, or to operator_revoked in main.tf.",
				c.Owner, c.Expires.Format(time.DateOnly), c.Serial),
			Commands: []string{dir.Command("up")},
		})
	}
	return tasks
}

// quotedSerials reads every string in the inventory or the Terraform root as a serial number. A comment revokes nothing,
// and neither does a file that cannot be read.
func quotedSerials(dir clusterdir.Directory) map[string]bool {
	entries, _ := os.ReadDir(string(dir))
	serials := map[string]bool{}
	for _, entry := range entries {
		if !slices.Contains([]string{".hcl", ".tf", ".tfvars"}, filepath.Ext(entry.Name())) {
			continue
		}
		content, _ := text.ReadFile(dir.Path(entry.Name()))
		content, _ = text.UTF8(content)
		tokens, _ := hclsyntax.LexConfig(content, entry.Name(), hcl.InitialPos)
		for _, token := range tokens {
			if token.Type == hclsyntax.TokenQuotedLit {
				serials[plainSerial(string(token.Bytes))] = true
			}
		}
	}
	return serials
}

// plainSerial accepts the spellings that node.hcl accepts.
func plainSerial(written string) string {
	digits := strings.NewReplacer(":", "", "-", "").Replace(strings.TrimPrefix(written, "0x"))
	return strings.ToLower(strings.TrimLeft(digits, "0"))
}
