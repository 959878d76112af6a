//go:build bake && slow

package story

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/testkit/docstest"
	"github.com/strongroom/strongroom/internal/testkit/servertest"
)

func TestReadmeStartsALab(t *testing.T) {
	u := install(t, emptyDisk(t))
	u.removeAtEnd("try")
	withoutDownloadsOrQuestions := strings.NewReplacer("imagebuild up try", up, "imagebuild status try", "imagebuild status try || test $? = 2",
		"imagebuild init try", "imagebuild init try --server-binary bin/vault --server "+servertest.Product().ID)
	docstest.Follow(t, "README.md").Step("imagebuild init").RunWith(func(commands string) {
		u.types(withoutDownloadsOrQuestions.Replace(commands),
			"The cluster try serves at", "3 of 3 voters serve, and the quorum is 2, so 1 can fail", "matches the nodes", "exists only on this computer")
	})
}
