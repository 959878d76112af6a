package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/image/lock"
)

// packageLists are the values of a flag for image.PackageNames. pflag's own type for lists reads only the first line of a value.
type packageLists []string

func (p *packageLists) Set(value string) error { *p = append(*p, value); return nil }
func (p *packageLists) Type() string           { return "stringSlice" }
func (p *packageLists) String() string         { return "[" + strings.Join(*p, ",") + "]" }

// lockFlags change what a lock file is made for. Without a flag its own value stays.
type lockFlags struct {
	update, check                           bool
	distribution, mirror, snapshot, cacheAt string
	securityMirror                          string
	packages                                packageLists
	programs                                []string
	hardware                                bool
	format                                  *string
}

func newLockCommand() *cobra.Command {
	var f lockFlags
	c := &cobra.Command{
		Use:   "lock [FILE]",
		Short: "Compare a lock file with the package archive, and update it",
		Long: `lock looks up the current versions of an image's packages, and lists those that were added, removed or upgraded since
the lock file was written. FILE is the builder's lock_file, strongroom.lock by default. With --update, the command
replaces the file. With --check, it exits with status 1 if there is a difference.

The distribution, the packages and the programs come from the lock file, unless a flag changes them. The lock file's
source_date_epoch is kept too, unless you set --snapshot or $SOURCE_DATE_EPOCH.`,
		Example: `  imagebuild lock                                          # what an update would change
  imagebuild lock --check                                  # the same, for CI
  imagebuild lock --update
  imagebuild lock --update --packages tcpdump,strace       # after the template has changed
  imagebuild lock --update --program /usr/bin/vault=/usr/local/bin/vault`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) > 1 {
				return &usageError{c.CommandPath(), fmt.Errorf("want one file, got %d", len(args))}
			}
			if f.update && f.check {
				return &usageError{c.CommandPath(), errors.New("--update and --check are mutually exclusive")}
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			path := lock.Name
			if len(args) > 0 {
				path = args[0]
			}
			return f.run(c, path)
		},
	}
	c.Flags().BoolVar(&f.update, "update", false, "replace the lock file, or create it")
	c.Flags().BoolVar(&f.check, "check", false, "exit with status 1 if the lock file is out of date")
	c.Flags().StringVar(&f.distribution, "distribution", "debian/trixie", "distribution of the image")
	c.Flags().Var(&f.packages, "packages", "additional packages, as in the template's attribute packages")
	c.Flags().BoolVar(&f.hardware, "hardware", false, "use the kernel for physical machines, as the profiles vault/metal and openbao/metal do")
	c.Flags().StringArrayVar(&f.programs, "program", nil, "a program of the image, as `PATH=FILE` with its path in the image and the local file; PATH= removes it; can be repeated")
	c.Flags().StringVar(&f.mirror, "mirror", "", "`URL` of the package archive, as in the template")
	c.Flags().StringVar(&f.securityMirror, "security-mirror", "", "`URL` of the archive with security updates, or none, as in the template")
	c.Flags().StringVar(&f.snapshot, "snapshot", "", "`TIMESTAMP` of the snapshot archive, such as 20260131T000000Z")
	c.Flags().StringVar(&f.cacheAt, "cache-directory", "", "`DIR` of the builder's cache")
	f.format = formatFlag(c, textOrJSON)
	return c
}

func (f *lockFlags) run(c *cobra.Command, path string) error {
	old, err := lock.Read(path)
	missing := errors.Is(err, fs.ErrNotExist)
	if missing && !f.update {
		return hints.With(fmt.Errorf("no lock file at %s", path), "create it with imagebuild lock --update, or bake with lock_file")
	}
	if err != nil && !missing {
		return fmt.Errorf("read the lock file: %w", err)
	}
	spec, err := f.spec(c, old, missing)
	if err != nil {
		return &usageError{c.CommandPath(), err}
	}
	if spec.CacheDir == "" {
		dir, err := image.UserCache()
		if err != nil {
			return hints.With(fmt.Errorf("find the cache: %w", err), "set --cache-directory")
		}
		spec.CacheDir = filepath.Join(dir, "image")
	}
	if f.update {
		if err := atomicfile.CheckWritable(path); err != nil {
			return err
		}
	}
	fresh, err := image.Resolve(c.Context(), spec, slog.New(slog.DiscardHandler))
	if err != nil {
		return fmt.Errorf("resolve the packages: %w", err)
	}
	for _, p := range old.Programs {
		if _, has := fresh.Program(p.Path); !has && !f.removes(p.Path) {
			fresh.Programs = append(fresh.Programs, p)
		}
	}
	for _, warning := range image.ArchiveWarnings(fresh, spec, true, time.Now()) {
		fmt.Fprintln(c.ErrOrStderr(), "warning:", warning)
	}
	changes := lock.Diff(old, fresh)
	if err := f.print(c.OutOrStdout(), path, changes, missing); err != nil {
		return err
	}
	switch {
	case f.update && (len(changes) > 0 || fresh.HasSecurityUpdates() != old.HasSecurityUpdates()):
		if err := fresh.Write(path); err != nil {
			return fmt.Errorf("write the lock file: %w", err)
		}
	case f.check && len(changes) > 0:
		return hints.With(fmt.Errorf("%s is out of date", path), "imagebuild lock --update "+path)
	}
	return nil
}

// print lists the changes. As text, a new lock file gets only the summary.
func (f *lockFlags) print(w io.Writer, path string, changes []lock.Change, missing bool) error {
	if *f.format == commandline.JSON {
		return commandline.WriteJSON(w, struct {
			Schema  string        `json:"schema"`
			File    string        `json:"file"`
			Changes []lock.Change `json:"changes"`
		}{"strongroom.lock-changes/v1", path, append([]lock.Change{}, changes...)})
	}
	if !missing {
		for _, change := range changes {
			fmt.Fprintln(w, change)
		}
	}
	_, err := fmt.Fprintf(w, "%s: %s\n", path, lock.Summary(changes))
	return err
}

// spec is the image to resolve the packages of.
func (f *lockFlags) spec(c *cobra.Command, old lock.File, missing bool) (image.Spec, error) {
	spec := image.SpecOf(old)
	spec.Builder, spec.Mirror, spec.Snapshot, spec.CacheDir = programVersion, f.mirror, f.snapshot, f.cacheAt
	spec.SecurityMirror = f.securityMirror
	given := c.Flags().Changed
	if missing || given("distribution") {
		spec.Distribution = f.distribution
	}
	if given("packages") {
		var err error
		if spec.Packages, err = image.PackageNames(f.packages); err != nil {
			return image.Spec{}, fmt.Errorf("--packages: %w", err)
		}
	}
	if given("hardware") {
		spec.Hardware = f.hardware
	}
	if missing || f.snapshot != "" || os.Getenv("SOURCE_DATE_EPOCH") != "" {
		var err error
		if spec.Epoch, err = image.SourceDateEpoch(f.snapshot); err != nil {
			return image.Spec{}, err
		}
	}
	for _, p := range f.programs {
		path, source, ok := strings.Cut(p, "=")
		if !ok || !filepath.IsAbs(path) {
			return image.Spec{}, fmt.Errorf("--program %q: want path=file, such as /usr/bin/vault=/usr/local/bin/vault", p)
		}
		if source != "" {
			spec.Binaries = append(spec.Binaries, image.Binary{Source: source, Path: path})
		}
	}
	return spec, image.ValidateForLock(spec)
}

// removes reports whether a flag takes a program out of the lock.
func (f *lockFlags) removes(path string) bool {
	return slices.Contains(f.programs, path+"=")
}
