package harden

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/overlay"
	"github.com/strongroom/strongroom/internal/image"
)

// armedDir holds the activation until the shutdown. It is on a tmpfs, so that it is gone at the next boot.
const armedDir = "/run/strongroom-activation"

const (
	bootArguments   = "/usr/lib/strongroom/cmdline.d"
	activationUnit  = "strongroom-activation.service"
	roomForPackages = 256 << 20 // bytes, beside the programs
)

// session is the hardening of one machine.
type session struct {
	Spec
	machine  Machine
	dir      string // for uploads, on the machine
	user     string // login user of the connection
	asRoot   bool
	state    string // of the machine if the run fails now
	result   Result
	programs []program
	now      []overlay.Fragment
	late     []overlay.Fragment
	want     map[string]entry
	values   map[string]string
}

// program is a program to install.
type program struct {
	image.InstalledBinary
	source string
	loader string // dynamic loader, "" for a static program
}

// Harden hardens the machine and arms the activation, unless check rejects hostcheck's report. An error is a [Failure] with the state of the machine.
func Harden(ctx context.Context, machine Machine, spec Spec, check func(report []byte) error) (Result, error) {
	s := &session{Spec: spec, machine: machine, state: stateUntouched}
	err := s.run(ctx, check)
	if s.dir != "" {
		// Clean up even if ctx is cancelled.
		if _, cleanup := machine.Run(context.WithoutCancel(ctx), "rm -rf -- "+hints.Quote(s.dir), &output{log: s.Log}); cleanup != nil && err == nil {
			err = fmt.Errorf("cannot remove %s from the machine: %w", s.dir, cleanup)
		}
	}
	if err != nil {
		return s.result, &Failure{err, s.state}
	}
	return s.result, nil
}

func (s *session) run(ctx context.Context, check func(report []byte) error) error {
	if err := s.inspectPrograms(); err != nil {
		return err
	}
	for _, step := range []struct {
		title string
		run   func(context.Context) error
	}{
		{"Probing the machine", s.probe},
		{"Comparing the machine with the baseline", s.compare},
	} {
		if err := s.step(ctx, step.title, step.run); err != nil {
			return err
		}
	}
	if err := s.step(ctx, "Rehearsing the shutdown and verifying the result", s.rehearse); err != nil {
		return err
	}
	if err := check(s.result.Report); err != nil {
		return err
	}
	return s.step(ctx, "Arming the activation for the shutdown", s.arm)
}

func (s *session) step(ctx context.Context, title string, run func(context.Context) error) error {
	if err := ctx.Err(); err != nil {
		return context.Cause(ctx)
	}
	s.Log.InfoContext(ctx, title+"...")
	return run(ctx)
}

// inspectPrograms rejects programs that cannot run, before connecting.
func (s *session) inspectPrograms() error {
	installed, err := image.InspectBinaries(s.Programs)
	if err != nil {
		return err
	}
	for i, b := range installed {
		loader, err := image.Interpreter(image.AMD64, s.Programs[i].Source)
		if err != nil {
			return err
		}
		s.programs = append(s.programs, program{b, s.Programs[i].Source, loader})
	}
	return nil
}

// probe creates a directory for uploads, detects the distribution, and checks the requirements.
func (s *session) probe(ctx context.Context) error {
	folders := `/var/tmp /tmp "$HOME"`
	if s.Folder != "" {
		folders = hints.Quote(s.Folder)
	}
	out := &output{log: s.Log}
	status, err := s.machine.Run(ctx, fmt.Sprintf(`sh -c %s`, hints.Quote(`umask 077; echo "strongroom: user=$(id -un)"; echo "strongroom: uid=$(id -u)"
for folder in `+folders+`; do
	dir=$(mktemp -d "$folder/strongroom.XXXXXXXXXX" 2>/dev/null) && echo "strongroom: dir=$dir" && exit 0
done
exit 1`)), out)
	out.close()
	if err != nil {
		return fmt.Errorf("cannot run a command on the machine: %w", err)
	}
	s.user, s.asRoot, s.dir = out.first("user"), out.first("uid") == "0", out.first("dir")
	switch {
	case s.user == "":
		return fmt.Errorf("no POSIX shell on the machine (status %d): %s", status, strings.Join(out.last, "; "))
	case !path.IsAbs(s.dir) || strings.ContainsAny(s.dir, " '\"\\$`"):
		s.dir = ""
		return hints.With(fmt.Errorf("user %s cannot write to any of %s on the machine", s.user, strings.ReplaceAll(folders, `"`, "")), "set remote_folder to a writable directory")
	}

	room := int64(roomForPackages)
	for _, p := range s.programs {
		room += p.Size
	}
	s.values = map[string]string{"ARMED": armedDir, "NEED_KIB": fmt.Sprint(room >> 10), "FAMILY": ""}
	out, status, err = s.script(ctx, "probe")
	if err != nil {
		return err
	}
	if len(out.all("probed")) == 0 && len(out.all("architecture")) == 0 {
		return s.cannotExecute(status, out)
	}
	var wrong []error
	for _, p := range out.all("problem") {
		wrong = append(wrong, errors.New("the machine cannot be hardened: "+p))
	}
	if a := out.first("architecture"); a != "x86_64" {
		wrong = append(wrong, fmt.Errorf("the machine cannot be hardened: unsupported architecture %s, want x86_64", a))
	}
	d, err := distribution.Detect(strings.Join(out.all("os-release"), "\n"))
	if err == nil {
		d, err = distribution.Find(distribution.Installed, d.ID)
	}
	if err != nil {
		wrong = append(wrong, fmt.Errorf("the machine cannot be hardened: %w", err))
	}
	if len(wrong) > 0 {
		return errors.Join(wrong...)
	}
	s.result.Distribution = d
	s.Log.InfoContext(ctx, "The machine is "+d.Name)
	return s.plan(d)
}

// cannotExecute explains why a script did not run at all.
func (s *session) cannotExecute(status int, out *output) error {
	output := strings.Join(out.last, "; ")
	hint := "check execute_command: it must run {{ .Path }} with a shell as root, such as sudo -n sh {{ .Path }}"
	if strings.Contains(output, "password") || strings.Contains(output, "sudoers") || strings.Contains(output, "terminal") {
		hint = "sudo requires a password: pass it in execute_command from a sensitive variable, such as echo '${var.password}' | sudo -S sh {{ .Path }}"
	}
	return hints.With(fmt.Errorf("user %s cannot run a script as root on the machine (status %d): %s", s.user, status, output), hint)
}

// plan renders the hardening for the distribution.
func (s *session) plan(d distribution.Distribution) error {
	tree, err := s.Overlay(d)
	if err != nil {
		return err
	}
	s.now, s.late = split(tree, s.Accounts)
	s.want = map[string]entry{}
	var arguments, profiles []string
	for _, f := range s.now {
		s.want[f.Path] = entryOf(f)
		if path.Dir(f.Path) == bootArguments && path.Ext(f.Path) == ".conf" {
			arguments = append(arguments, image.KernelArguments(string(f.Content))...)
		}
	}
	for _, p := range s.programs {
		s.want[p.Path] = entry{kind: "f", mode: "711", uid: "0", gid: "0", content: p.SHA256}
	}
	if d.Family == distribution.Debian {
		profiles = image.AppArmorProfiles(s.now)
	}
	var boot []string
	for _, a := range d.Boot.Command {
		boot = append(boot, strings.ReplaceAll(a, "${ARGUMENTS}", strings.Join(arguments, " ")))
	}
	s.values = map[string]string{
		"FAMILY":        string(d.Family),
		"NEEDED":        strings.Join(slices.Concat(d.Packages.Needed, d.Packages.Compilers), " "),
		"UNWANTED":      strings.Join(slices.Concat(d.Packages.Forbidden, d.Packages.Session), " "),
		"ACCOUNTS":      strings.Join(s.Accounts, " "),
		"PROFILES":      strings.Join(profiles, " "),
		"ARGUMENTS":     strings.Join(arguments, " "),
		"BOOT_COMMAND":  hints.Quote(boot...),
		"IMAGE_ID":      s.Name,
		"IMAGE_VERSION": s.Version,
		"BUILD_USER":    s.user,
		"ARMED":         armedDir,
		"NEED_KIB":      "0",
		"NOW_SHA256":    "",
		"LATE_SHA256":   "",
	}
	return nil
}

// compare installs what is missing or different on the machine.
func (s *session) compare(ctx context.Context) error {
	var managed, hashed strings.Builder
	for _, p := range slices.Sorted(mapKeys(s.want)) {
		managed.WriteString(p + "\x00")
		if s.want[p].kind == "f" {
			hashed.WriteString(p + "\x00")
		}
	}
	if err := s.uploads(ctx, map[string][]byte{"managed.list": []byte(managed.String()), "hashed.list": []byte(hashed.String())}); err != nil {
		return err
	}
	lacking, entries, err := s.lacking(ctx)
	if err != nil {
		return err
	}
	s.result.Digest = stateDigest(entries)
	if len(lacking) == 0 {
		s.state = stateFiles // from an earlier run
		s.Log.InfoContext(ctx, "No changes: the machine is already hardened (sha256:"+s.result.Digest+")")
		return nil
	}
	for _, l := range lacking {
		s.Log.DebugContext(ctx, "missing or different on the machine: "+l)
	}
	if err := s.install(ctx, entries); err != nil {
		return err
	}
	if lacking, entries, err = s.lacking(ctx); err != nil {
		return err
	}
	s.result.Digest = stateDigest(entries)
	if len(lacking) > 0 {
		return hints.With(fmt.Errorf("files have changed again after their installation: %s", strings.Join(lacking, ", ")), "find the program on the machine that modifies them, such as a configuration management agent, disable it and run again")
	}
	s.Log.InfoContext(ctx, fmt.Sprintf("%d changes; the machine is hardened (sha256:%s)", len(s.result.Changed), s.result.Digest))
	return nil
}

// lacking returns what is missing or different on the machine, and its state. It disarms the activation of an earlier run.
func (s *session) lacking(ctx context.Context) ([]string, map[string]entry, error) {
	out, err := s.must(ctx, "state")
	if err != nil {
		return nil, nil, err
	}
	entries, err := readEntries(out.facts)
	if err != nil {
		return nil, nil, err
	}
	if out.first("armed") != "" {
		s.state = stateArmed
		if _, err := s.must(ctx, "disarm"); err != nil {
			return nil, nil, err
		}
		s.state = stateFiles
	}
	return append(out.all("lacks"), differing(s.want, entries)...), entries, nil
}

// install installs what is missing or different. All scripts are idempotent, so that an interrupted run can be repeated.
func (s *session) install(ctx context.Context, entries map[string]entry) error {
	different := differing(s.want, entries)
	var programs strings.Builder
	for i, p := range s.programs {
		name := fmt.Sprintf("program-%d", i)
		fmt.Fprintf(&programs, "%s %s %s %s\n", p.SHA256, name, cmp.Or(p.loader, "-"), p.Path)
	}
	var files []overlay.Fragment
	for _, f := range s.now {
		if slices.Contains(different, f.Path) {
			files = append(files, f)
		}
	}
	set, err := newFileSet(files)
	if err != nil {
		return err
	}
	s.values["NOW_SHA256"] = digest.Bytes(set.archive)

	s.Log.InfoContext(ctx, "Installing packages...")
	s.state = statePackages
	if err := s.change(ctx, "packages"); err != nil {
		return err
	}
	s.state = stateFiles
	for i, p := range s.programs {
		if !slices.Contains(different, p.Path) {
			continue
		}
		s.Log.InfoContext(ctx, fmt.Sprintf("Uploading %s (%d MiB)...", path.Base(p.Path), p.Size>>20))
		if err := s.machine.UploadFile(ctx, path.Join(s.dir, fmt.Sprintf("program-%d", i)), p.source); err != nil {
			return fmt.Errorf("cannot upload %s: %w", p.source, err)
		}
	}
	s.Log.InfoContext(ctx, "Installing programs and files...")
	if err := s.uploads(ctx, map[string][]byte{
		"programs.list": []byte(programs.String()), "now.tar": set.archive, "now.list": set.list, "apparmor.features": []byte(image.AppArmorFeatures()),
	}); err != nil {
		return err
	}
	if err := s.change(ctx, "programs"); err != nil {
		return err
	}
	if err := s.change(ctx, "files"); err != nil {
		return err
	}
	s.Log.InfoContext(ctx, "Configuring the boot loader...")
	return s.change(ctx, "boot")
}

// rehearse runs the activation on an overlay in memory, and downloads hostcheck's report on the result.
func (s *session) rehearse(ctx context.Context) error {
	late, err := newFileSet(s.late)
	if err != nil {
		return err
	}
	s.values["LATE_SHA256"] = digest.Bytes(late.archive)
	unit, err := scripts.ReadFile("scripts/" + activationUnit)
	if err != nil {
		return err
	}
	if err := s.uploads(ctx, map[string][]byte{
		"late.tar": late.archive, "late.list": late.list, "activate.sh": script("activate", s.values), activationUnit: unit,
	}); err != nil {
		return err
	}
	out, err := s.must(ctx, "rehearse")
	if err != nil {
		return err
	}
	var report bytes.Buffer
	if err := s.machine.Download(ctx, path.Join(s.dir, "report.json"), &report); err != nil {
		return fmt.Errorf("cannot download the report of hostcheck (exit status %s): %w", out.first("verified"), err)
	}
	if report.Len() == 0 {
		return fmt.Errorf("no report from hostcheck (exit status %s): %s", out.first("verified"), strings.Join(out.all("hostcheck"), "; "))
	}
	s.result.Report = report.Bytes()
	return nil
}

func (s *session) arm(ctx context.Context) error {
	before := s.state
	s.state = stateArmed
	out, err := s.must(ctx, "arm")
	if err != nil {
		return err
	}
	if out.first("armed") == "" {
		s.state = before
		return errors.New("the activation was not armed")
	}
	return nil
}

// change runs a script that changes the machine, and records the changes.
func (s *session) change(ctx context.Context, name string) error {
	out, err := s.must(ctx, name)
	if out != nil {
		s.result.Changed = append(s.result.Changed, out.all("changed")...)
	}
	return err
}

// must runs a script and returns an error if it fails.
func (s *session) must(ctx context.Context, name string) (*output, error) {
	out, status, err := s.script(ctx, name)
	if err != nil {
		return out, err
	}
	var wrong []error
	for _, p := range out.all("problem") {
		wrong = append(wrong, errors.New(p))
	}
	if len(wrong) == 0 && status == 0 {
		return out, nil
	}
	if last := strings.Join(out.last, "; "); last != "" || len(wrong) == 0 {
		wrong = append(wrong, fmt.Errorf("%s.sh: exit status %d, last output: %s", name, status, last))
	}
	return out, errors.Join(wrong...)
}

// script uploads a script and runs it as root.
func (s *session) script(ctx context.Context, name string) (*output, int, error) {
	if err := ctx.Err(); err != nil {
		return nil, 0, context.Cause(ctx)
	}
	file := path.Join(s.dir, name+".sh")
	if err := s.machine.Upload(ctx, file, script(name, s.values)); err != nil {
		return nil, 0, fmt.Errorf("cannot upload to the machine: %w", err)
	}
	command, err := s.Execute(file, s.asRoot)
	if err != nil {
		return nil, 0, err
	}
	out := &output{log: s.Log}
	status, err := s.machine.Run(ctx, command, out)
	out.close()
	if err != nil {
		// Without the command, which may contain a password.
		return out, status, fmt.Errorf("lost the connection to the machine while running %s.sh: %w", name, err)
	}
	return out, status, nil
}

func (s *session) uploads(ctx context.Context, files map[string][]byte) error {
	for _, name := range slices.Sorted(mapKeys(files)) {
		if err := ctx.Err(); err != nil {
			return context.Cause(ctx)
		}
		if err := s.machine.Upload(ctx, path.Join(s.dir, name), files[name]); err != nil {
			return fmt.Errorf("cannot upload to the machine: %w", err)
		}
	}
	return nil
}
