package keys

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/deploy/road"
)

// Tasks names the withdrawn certificates that the platform's file does not revoke yet. [Plan] reports what it cannot read.
func Tasks(dir road.Directory) []road.Task {
	g, err := readGrants(dir)
	if err != nil || len(g.Withdrawn) == 0 {
		return nil
	}
	settings := platformFiles(dir)
	var tasks []road.Task
	for _, c := range g.Withdrawn {
		if c.hasExpired() || strings.Contains(settings, strconv.Quote(c.Serial)) {
			continue
		}
		tasks = append(tasks, road.Task{
			Text: fmt.Sprintf("The nodes accept a withdrawn certificate of %s until %s. An admin must add %q to the list "+
				"revoked in the inventory's operator block, or to operator_revoked in main.tf.",
				c.Owner, c.Expires.Format(time.DateOnly), c.Serial),
			Commands: []string{dir.Command("up")},
		})
	}
	return tasks
}

// platformFiles returns the text of the inventory or of the Terraform root. A file that cannot be read revokes nothing.
func platformFiles(dir road.Directory) string {
	entries, _ := os.ReadDir(string(dir))
	var all strings.Builder
	for _, entry := range entries {
		if slices.Contains([]string{".hcl", ".tf", ".tfvars"}, filepath.Ext(entry.Name())) {
			content, _ := text.ReadFile(dir.Path(entry.Name()))
			all.Write(content)
		}
	}
	return all.String()
}
