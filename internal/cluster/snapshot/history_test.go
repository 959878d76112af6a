package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster"
)

const (
	day  = 24 * time.Hour
	year = 365 * day
)

// inMemory is a sink for tests that take hundreds of backups.
type inMemory struct {
	Sink // Backups use no folders.

	mu       sync.Mutex
	objects  map[string]string
	unlisted bool
}

type memoryUpload struct {
	strings.Builder
	s    *inMemory
	name string
}

func (s *inMemory) Name() string { return "memory" }

func (s *inMemory) Create(_ context.Context, name string) (Upload, error) {
	return &memoryUpload{s: s, name: name}, nil
}

func (u *memoryUpload) Abort() {}

func (u *memoryUpload) Commit() error {
	u.s.mu.Lock()
	defer u.s.mu.Unlock()
	u.s.objects[u.name] = u.String()
	return nil
}

func (s *inMemory) List(context.Context) (out []Object, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.unlisted {
		return nil, errors.New("access denied")
	}
	for name, content := range s.objects {
		out = append(out, Object{Name: name, Size: int64(len(content))})
	}
	return out, nil
}

func (s *inMemory) Open(_ context.Context, name string) (io.ReadCloser, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	content, ok := s.objects[name]
	if !ok {
		return nil, ErrNotFound
	}
	return io.NopCloser(strings.NewReader(content)), nil
}

func (s *inMemory) Remove(_ context.Context, name string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.objects, name)
	return nil
}

// site is a cluster with a sink and a clock that a test sets. It takes a backup every six hours, and keeps them for two days.
type site struct {
	*Taker
	t     *testing.T
	sink  *inMemory
	now   time.Time     // the true time
	wrong time.Duration // the error of the node's clock
	last  SinkResult
}

func newSite(t *testing.T) *site {
	s := &site{t: t, sink: &inMemory{objects: map[string]string{}}, now: time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)}
	s.Taker = taker(t, nil, key(t), s.sink)
	s.Every, s.Retention = 6*time.Hour, Retention{For: 2 * day, Least: 2}
	s.Now = func() time.Time { return s.now.Add(s.wrong) }
	s.become("c1", 100)
	return s
}

// become replaces the cluster.
func (s *site) become(id string, index int) {
	m, standing := usual(), leads()
	m.meta, standing.ClusterID = fmt.Sprintf(`{"Index":%d,"Term":3,"Size":%d}`, index, len(m.state)), id
	s.Source = &server{archive: m.bytes(s.t), standing: []cluster.SourceState{standing}}
}

// after lets time pass and runs the timer. It returns the name of the new archive, if there is one.
func (s *site) after(d time.Duration) string {
	s.t.Helper()
	s.now = s.now.Add(d)
	r, err := s.Run(s.t.Context(), false)
	if err != nil {
		s.t.Fatal(err)
	}
	if s.last = r.Sinks[0]; s.last.Verified.After(s.Now()) {
		s.t.Errorf("the result has a date in the future: %+v", s.last)
	}
	if !s.last.Stored {
		return ""
	}
	return s.last.Archive
}

// backups takes n backups at the usual interval.
func (s *site) backups(n int) (names []string) {
	s.t.Helper()
	for i := range n {
		name := s.after(s.Every)
		if name == "" {
			s.t.Fatalf("backup %d was not taken: %+v", i+1, s.last)
		}
		names = append(names, name)
	}
	return names
}

// released writes an archive as earlier releases did: with random digits, and without a history.
func (s *site) released(id string, at time.Time) string {
	archive := fmt.Sprintf("prod.%s.%08x%s", at.Format(stampForm), len(s.sink.objects), archiveSuffix)
	content, err := Manifest{Schema: Schema, Archive: archive, Taken: at, Verified: at, ClusterID: id, Content: Content{Index: 50},
		Encrypted: Sum{1, strings.Repeat("0", 64)}}.encode()
	if err != nil {
		s.t.Fatal(err)
	}
	s.sink.objects[archive], s.sink.objects[archive+manifestSuffix] = "x", string(content)
	return archive
}

func (s *site) has(names ...string) {
	s.t.Helper()
	for _, name := range names {
		if _, ok := s.sink.objects[name]; !ok {
			s.t.Errorf("%s was deleted", name)
		}
	}
}

func (s *site) lacks(names ...string) {
	s.t.Helper()
	for _, name := range names {
		if _, ok := s.sink.objects[name]; ok {
			s.t.Errorf("%s was kept", name)
		}
	}
}

func (s *site) ignores(want Ignored) {
	s.t.Helper()
	if got := s.last.Ignored; got == nil || *got != want {
		s.t.Errorf("ignored: %+v, want %+v", got, want)
	}
}

func TestArchivesExpireOnTime(t *testing.T) {
	s := newSite(t)
	old := []string{s.released("c1", s.now.Add(-40*day)), s.released("c1", s.now.Add(-day))}
	s.sink.objects[old[0]+rehearsalSuffix] = "{}"
	names := s.backups(1)
	s.lacks(old[0], old[0]+manifestSuffix, old[0]+rehearsalSuffix)
	s.has(old[1])
	names = append(names, s.backups(11)...)
	s.lacks(append(names[:3:3], old[1])...)
	s.has(names[3:]...)
	if s.after(time.Minute) != "" {
		t.Error("a backup was taken before it was due")
	}
	s.lacks(names[3])
}

func TestArchivesExpireAlthoughEveryBackupIsLate(t *testing.T) {
	s := newSite(t)
	first := s.after(0)
	for range 10 {
		s.after(day)
	}
	s.lacks(first)
}

func TestOnlyTheClustersOwnArchivesCountAndExpire(t *testing.T) {
	s := newSite(t)
	lost := append(s.backups(5), s.released("c1", s.now.Add(-year)), s.released("", s.now), s.released("c2", s.now.Add(-time.Hour)))
	delete(s.sink.objects, lost[0]+manifestSuffix)
	delete(s.sink.objects, lost[1])
	s.sink.objects[lost[2]+manifestSuffix] = "{"
	delete(s.sink.objects, lost[7]+manifestSuffix) // nothing shows any more which cluster wrote it
	s.sink.objects[lost[4]+rehearsalSuffix] = fmt.Sprintf(`{"schema":%q,"archive":%q,"at":%q}`, RehearsalSchema, lost[4], s.now.Format(time.RFC3339))
	for _, name := range []string{"notes.txt", "other" + strings.TrimPrefix(lost[3], "prod"), "prod.20200101T000000Z.0000000g.snap.age"} {
		s.sink.objects[name] = "x"
	}
	theirs := slices.Collect(maps.Keys(s.sink.objects))

	s.become("c2", 10)
	s.Retention.Most = 3
	if s.after(time.Minute) == "" || !s.last.Restored.IsZero() {
		t.Errorf("the lost cluster's backup or restore test counts for the new cluster: %+v", s.last)
	}
	own := s.backups(12)
	s.has(theirs...)
	s.lacks(own[:9]...)
	s.ignores(Ignored{OtherCluster: 3, Unverified: 4})
	clusters, err := Clusters(t.Context(), s.sink, "prod")
	if want := map[string]int{"c1": 3, "c2": 3, "": 4}; err != nil || !maps.Equal(clusters, want) {
		t.Errorf("clusters %v, %v, want %v", clusters, err, want)
	}
}

// A restore brings back the cluster's id, and may set the Raft index back.
func TestRestoredClusterContinuesItsBackups(t *testing.T) {
	s := newSite(t)
	s.Retention.Most = 3
	s.become("c1", 9000)
	before := s.backups(3)
	s.become("empty", 10)
	interim := s.after(time.Minute)
	s.become("c1", 200)
	after := s.backups(2)
	s.lacks(before[:2]...)
	s.has(before[2], interim, after[0], after[1])
	s.ignores(Ignored{OtherCluster: 1})
}

func TestDamagedArchivesDoNotCount(t *testing.T) {
	s := newSite(t)
	names := s.backups(2)
	s.sink.objects[names[1]] = "short"
	s.Retention.For, s.Every = time.Hour, day
	if s.after(time.Minute) == "" {
		t.Errorf("no backup takes the place of %s", names[1])
	}
	s.has(names...)
	s.ignores(Ignored{Unverified: 1})
}

func TestWrongClockNeitherStopsBackupsNorDeletesThem(t *testing.T) {
	for _, wrong := range []time.Duration{3 * time.Hour, day, 10 * year, -7 * time.Hour, -day, -50 * year} {
		for _, runs := range []int{1, 3, 30} {
			for _, format := range []string{"released", "current"} {
				t.Run(fmt.Sprint(wrong, " for ", runs, " runs after backups in the ", format, " format"), func(t *testing.T) {
					s := newSite(t)
					taken := map[string]time.Time{}
					for range 8 {
						if format == "released" {
							s.now = s.now.Add(s.Every)
							taken[s.released("c1", s.now)] = s.now
						} else {
							taken[s.backups(1)[0]] = s.now
						}
					}
					var first string
					for i := range runs + 12 {
						if s.wrong = wrong; i >= runs {
							s.wrong = 0
						}
						// A step back of less than the interval cannot be seen, and delays one backup by as much.
						name := s.after(s.Every)
						if name == "" && wrong.Abs() < s.Every {
							name = s.after(wrong.Abs())
						}
						if name == "" {
							t.Fatalf("run %d took no backup", i)
						}
						taken[name], first = s.now, cmp.Or(first, name)
						for name, at := range taken {
							if s.now.Sub(at) <= s.Retention.For {
								s.has(name)
							}
						}
						if i == 20 && i < runs {
							s.lacks(first) // retention works under a clock that stays wrong
						}
					}
					if s.after(time.Minute) != "" {
						t.Error("every run takes a backup")
					}
				})
			}
		}
	}
}

func TestArchivesDatedInTheFutureAreLeftAlone(t *testing.T) {
	s := newSite(t)
	s.Retention.Most = 3
	var names []string
	for i := range 4 {
		names = append(names, s.released("c1", s.now.Add(time.Duration(i+1)*year)))
	}
	names = append(names, s.released("c1", s.now.Add(-40*day)))
	names = append(names, s.after(0))
	if s.after(time.Minute) != "" {
		t.Error("every run takes a backup")
	}
	s.has(names...)
	s.ignores(Ignored{WrongDate: 4})
}

// keep_most deletes in the order in which the backups were taken, not in that of their dates.
func TestArchiveDatedTooEarlyIsNotTheOldest(t *testing.T) {
	s := newSite(t)
	s.Retention.Most = 3
	names := s.backups(3)
	s.wrong = -year
	early := s.backups(1)[0]
	s.wrong = 0
	s.backups(1)
	s.has(early, names[2])
	s.lacks(names[:2]...)
}

func TestBackupsTakenWithoutAListingKeepTheirPlace(t *testing.T) {
	s := newSite(t)
	s.Retention.Most = 3
	names := s.backups(3)
	s.sink.unlisted = true
	blind := s.backups(2)
	s.sink.unlisted = false
	s.backups(1)
	s.has(blind...)
	s.lacks(names...)
}

func TestOwnArchiveWithoutManifestIsDeletedAfterADay(t *testing.T) {
	s := newSite(t)
	s.Retention.Most = 2
	names := s.backups(2)
	delete(s.sink.objects, names[1]+manifestSuffix)
	delete(s.sink.objects, names[0])
	early := name("prod", "c1", s.now.Add(-year))
	s.sink.objects[early] = "x"
	s.backups(1)
	s.lacks(names[0] + manifestSuffix)
	s.wrong = year
	s.backups(4)
	s.has(names[1], early)
	s.backups(2)
	s.lacks(names[1], early)
}

func TestNoDateHidesAFailedRehearsal(t *testing.T) {
	type test struct {
		at     time.Duration // from now
		failed bool
	}
	for name, c := range map[string]struct {
		older, newer test // the tests of two archives
		failed       bool
		restored     time.Duration // 0: none
	}{
		"success after a failure":           {test{-2 * time.Hour, true}, test{-time.Hour, false}, false, -time.Hour},
		"failure of the older one, later":   {test{-time.Hour, true}, test{-2 * time.Hour, false}, true, -2 * time.Hour},
		"success in the future":             {test{year, false}, test{-time.Hour, true}, true, 0},
		"success of the newer one, future":  {test{-time.Hour, true}, test{year, false}, true, 0},
		"success whose wrong date has come": {test{-time.Hour, false}, test{-2 * time.Hour, true}, true, -time.Hour},
		"failure in the distant past":       {test{-time.Hour, false}, test{-year, true}, true, -time.Hour},
		"failure in the future, since over": {test{year, true}, test{-time.Hour, false}, false, -time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			names := s.backups(2)
			s.now = s.now.Add(3 * time.Hour)
			for i, one := range []test{c.older, c.newer} {
				r := Rehearsal{Schema: RehearsalSchema, Archive: names[i], At: s.now.Add(one.at)}
				if one.failed {
					r.Error = "wrong key"
				}
				if err := WriteRehearsal(t.Context(), s.sink, r); err != nil {
					t.Fatal(err)
				}
			}
			var restored time.Time
			if c.restored != 0 {
				restored = s.now.Add(c.restored)
			}
			if s.after(0); (s.last.RestoreError != "") != c.failed || !s.last.Restored.Equal(restored) {
				t.Errorf("error %q, restored %v", s.last.RestoreError, s.last.Restored)
			}
		})
	}
}

func TestNewestIsNotMisledByDates(t *testing.T) {
	s := newSite(t)
	check := func(want string) {
		t.Helper()
		dir := t.TempDir()
		for name, content := range s.sink.objects {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := Newest(dir); err != nil || filepath.Base(got) != want {
			t.Errorf("the newest is %s, %v, want %s", got, err, want)
		}
	}
	check(s.released("c1", s.now.Add(100*year)))
	check(s.released("c1", s.now))
	check(s.backups(2)[1])
	s.wrong = -year
	check(s.backups(1)[0])
}
