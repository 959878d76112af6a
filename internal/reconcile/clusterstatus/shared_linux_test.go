package clusterstatus

import (
	"fmt"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestUnmountedFolderIsTheOnlyTask(t *testing.T) {
	s := pushed(t)
	admin := s.start()(operator.Admin)
	backups.PrepareFolder(t.Context(), admin)
	s.shell(publish + `rm backups/shared-folder.*`) // An earlier release has filled the mount point.
	shown := s.requireGaps(admin, "image store")
	if strings.Count(shown, "mount it") != 1 || strings.Contains(shown, "imagebuild up") {
		t.Errorf("got %s", shown)
	}
}

func TestFilesOfAnEarlierReleaseAreAGapUntilUpOpensThem(t *testing.T) {
	s := pushed(t)
	s.shell("chmod 2770 backups/; chmod 600 backups/*")
	admin := s.start()(operator.Admin)
	if shown := s.requireGaps(admin, "store"); !strings.Contains(shown, "cannot use 3 files") {
		t.Errorf("got %s", shown)
	}
	backups.PrepareFolder(t.Context(), admin)
	s.shell(publish)
	s.requireGaps(admin, "")
}

func TestFolderOfOneAccountDoesNotServeTwoAdmins(t *testing.T) {
	s := pushed(t)
	s.shell("chmod 700 backups/")
	admin := s.start()(operator.Admin)
	s.requireGaps(admin, "")
	s.write("keys/admins/bob.pub", []byte(publicKey("bob")))
	admin.AsStranger = true
	found := must.Get(backups.Assess(t.Context(), admin, s.View, shares.Read(admin, s.View)))
	if len(found.Gaps) != 1 || !strings.Contains(fmt.Sprint(found.Tasks), "Only its owner") {
		t.Errorf("got %v and %v", found.Gaps, found.Tasks)
	}
}

func TestBucketWithoutVersionsIsATask(t *testing.T) {
	for name, c := range map[string]struct{ hasVersions, isShared, isTask bool }{
		"without versions":     {isTask: true},
		"with versions":        {hasVersions: true},
		"with a shared folder": {isShared: true},
	} {
		t.Run(name, func(t *testing.T) {
			objects := s3mem.New()
			must.NoError(t, objects.CreateBucket("backups"))
			if c.hasVersions {
				must.NoError(t, objects.SetVersioningConfiguration("backups", gofakes3.VersioningConfiguration{Status: gofakes3.VersioningEnabled}))
			}
			s := &served{cluster: healthyCluster(t)}
			s.useStoreAt(httptest.NewTLSServer(gofakes3.New(objects).Server()), "valid")
			admin := s.start()(operator.Admin)
			admin.AsStranger = true
			store := must.Get(stores.Open(t.Context(), admin))[0]
			for _, file := range must.Get(os.ReadDir(s.dir.Path(backups.CopiesDir))) {
				content := must.Get(os.ReadFile(s.dir.Path(backups.CopiesDir + "/" + file.Name())))
				must.NoError(t, objectstore.Put(t.Context(), store, file.Name(), content))
			}
			if !c.isShared {
				must.NoError(t, os.Remove(s.dir.Path(backups.CopiesDir)))
			}
			found := must.Get(backups.Assess(t.Context(), admin, s.View, shares.Read(admin, s.View)))
			isTask := strings.Contains(fmt.Sprint(found.Tasks), "keeps no versions")
			if isTask != c.isTask || len(found.Gaps) > 0 {
				t.Errorf("got %v and %v", found.Gaps, found.Tasks)
			}
		})
	}
}
