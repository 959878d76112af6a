package twoyears

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/strongroom/strongroom/internal/testkit/accounttest"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const markers = copies + "/shared-folder.*"

func (s *story) sharedFolder() string { return filepath.Join(s.dir, "backups") }

// shareBackups moves the backups to a folder of the team's group, which every clone finds through a committed link.
func (s *story) shareBackups(c *computer) {
	must.Do(os.Rename(c.path(copies), s.sharedFolder()))
	must.Do(os.Symlink(accounttest.Share(s.t, s.sharedFolder()), c.path(copies)))
}

// checkSecondAccount uses the shared folder under another user id than the one that has filled it.
func (s *story) checkSecondAccount() error {
	if s.bucket != nil {
		return nil
	}
	if err := accounttest.Colleague.Use(s.sharedFolder()); err != nil {
		return fmt.Errorf("a second account cannot use the shared folder: %w", err)
	}
	return nil
}

var lacksMarker = regexp.MustCompile(`lacks the file (shared-folder\.\w+)`)

// markIfNamed follows the manual for a shared folder that somebody has emptied.
func (s *story) markIfNamed(message string) bool {
	named := lacksMarker.FindStringSubmatch(message)
	if named != nil {
		must.Do(os.WriteFile(filepath.Join(s.sharedFolder(), named[1]), nil, 0o644))
	}
	return named != nil
}

// requireUnmountedShareToBeNoticed leaves an empty local folder at the mount point for a while.
func (s *story) requireUnmountedShareToBeNoticed() {
	server := s.sharedFolder() + ".server"
	must.Do(os.Rename(s.sharedFolder(), server))
	must.Do(os.Mkdir(s.sharedFolder(), 0o755))
	fresh := s.newComputer(s.onDuty.owner, s.onDuty.key)
	s.expect(fresh, "imagebuild status prod", hasTasks, "not mounted")
	s.expect(s.onDuty.computer, up, failed, "not mounted")
	s.expect(fresh, destroy, failed, "not mounted")
	s.expect(fresh, destroy+" --delete-backups --no-backup", failed, "not mounted")
	must.NoError(s.t, os.Remove(s.sharedFolder())) // It fails unless the folder is empty.
	must.Do(os.Rename(server, s.sharedFolder()))
}
