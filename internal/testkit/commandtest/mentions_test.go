package commandtest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/testkit/sourcetest"
)

func TestWrongHintsAreFound(t *testing.T) {
	root := &cobra.Command{Use: "imagebuild"}
	up := &cobra.Command{Use: "up"}
	up.Flags().Bool("yes", false, "")
	root.AddCommand(up)
	rules := readRules(t)
	for _, c := range []struct {
		text, want  string
		hasBareFlag bool
	}{
		{"run `imagebuild up … --yes`", "<nil>", false},
		{"imagebuild cannot run gpg --export", "<nil>", false},
		{"run imagebuild up, or pass --force", "<nil>", true},
		{"run imagebuild down", `no command "down"`, false},
		{"run imagebuild up DIR --force.", "no flag --force", false},
		{"pass --froce", "no help shows", true},
	} {
		mentions := rules.mentions(sourcetest.Text{Value: c.text})
		var err error
		for _, m := range mentions {
			err = errors.Join(err, rules.check(m, root))
		}
		hasBareFlag := slices.ContainsFunc(mentions, mention.isBare)
		if !strings.Contains(fmt.Sprint(err), c.want) || hasBareFlag != c.hasBareFlag {
			t.Errorf("%q: got %v, want %q; a bare flag: %v", c.text, err, c.want, hasBareFlag)
		}
	}
}
