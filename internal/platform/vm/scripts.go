package vm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/bake"
	"github.com/strongroom/strongroom/internal/node/seed"
	"github.com/strongroom/strongroom/internal/platform"
)

// scriptsDir contains all that the scripts need, so that it can be copied to the hypervisor.
const scriptsDir = clusterdir.OutDir + "/machines"

// scripts is a [Hypervisor] that writes files and commands for a person.
type scripts struct {
	product
	dir clusterdir.Directory
}

func (s scripts) path(name string) string { return s.dir.Path(scriptsDir + "/" + name) }

func (s scripts) Check(context.Context) error {
	if s.enrolment == byVariables {
		return CheckFirmware()
	}
	return nil
}

func (scripts) State(context.Context, Machine) (platform.Power, error) { return platform.Unknown, nil }

func (scripts) Restarts(context.Context, Machine) (int, error) { return 0, nil }

func (scripts) SwitchOn(context.Context, *clusterdir.Run, Machine) error {
	return errors.ErrUnsupported
}

func (s scripts) Console(m Machine) string { return fmt.Sprintf(s.console, m.Label) }

func (s scripts) Create(_ context.Context, r *clusterdir.Run, m Machine, volume []byte) ([]clusterdir.Task, error) {
	if s.seedAsText {
		volume = seed.Text(volume)
	}
	if err := s.write(s.seedFile(m), volume); err != nil {
		return nil, err
	}
	if err := errors.Join(s.writeDisk(), s.writeEnrolment()); err != nil {
		return nil, err
	}
	if s.assignsMAC && !m.NeedsMAC {
		m.MAC = ""
	}
	return s.hand(r, "Create the machine of "+m.Name, createFile(m), m, s.create)
}

func (s scripts) Destroy(_ context.Context, r *clusterdir.Run, m Machine) ([]clusterdir.Task, error) {
	action := "Destroy the earlier machine of " + m.Name
	if r.Options.Destroy {
		action = "Destroy the machine of " + m.Name
	}
	if m.Label == "" {
		mark := "MAC address is " + m.MAC
		if s.assignsMAC {
			mark = "address is " + m.Address
		}
		text := fmt.Sprintf("%s with its disks, if it exists. Its %s.", action, mark)
		return []clusterdir.Task{{Text: text}}, nil
	}
	return s.hand(r, action, destroyFile(m), m, s.destroy)
}

func (s scripts) CanReseed() bool { return s.reseed != "" }

func (s scripts) Reseed(_ context.Context, r *clusterdir.Run, m Machine, volume []byte) ([]clusterdir.Task, error) {
	if err := s.write(s.seedFile(m), volume); err != nil {
		return nil, err
	}
	action := fmt.Sprintf("Unless it only has to finish its boot, restart the machine of %s with its seed for %s", m.Name, m.Address)
	return s.hand(r, action, reseedFile(m), m, s.reseed)
}

func (s scripts) Tidy(m Machine) error {
	return errors.Join(os.RemoveAll(s.path(s.seedFile(m))), os.RemoveAll(s.path(createFile(m))), os.RemoveAll(s.path(reseedFile(m))))
}

func destroyFile(m Machine) string { return "destroy-" + m.Label + ".sh" }

func reseedFile(m Machine) string { return "reseed-" + m.Label + ".sh" }

func createFile(m Machine) string { return "create-" + m.Label + ".sh" }

func (s scripts) seedFile(m Machine) string {
	if s.seedAsText {
		return m.Label + ".seed"
	}
	return m.Label + ".iso"
}

// hand saves a script, and shows it unless an earlier run has.
func (s scripts) hand(r *clusterdir.Run, action, file string, m Machine, commands string) ([]clusterdir.Task, error) {
	script := "#!/bin/sh\nset -eu\ncd \"$(dirname \"$0\")\"\n"
	for _, variable := range [][2]string{{"name", m.Label}, {"mac", m.MAC}, {"address", m.Address}} {
		if strings.Contains(commands, "$"+variable[0]) {
			script += variable[0] + "=" + hints.Quote(variable[1]) + "\n"
		}
	}
	script += commands
	if _, err := os.Stat(s.path(file)); err != nil {
		fmt.Fprintf(r.Output, "\n# %s\n%s\n", s.path(file), script)
	}
	task := clusterdir.Task{Text: action + ", " + s.where + ".", Commands: []string{hints.Quote("sh", s.path(file))}}
	return []clusterdir.Task{task}, s.write(file, []byte(script))
}

func (s scripts) write(name string, content []byte) error {
	if err := os.MkdirAll(s.path(""), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteFile(s.path(name), content, 0o600)
}

func (s scripts) writeEnrolment() (err error) {
	var content []byte
	switch s.enrolment {
	case noEnrolment:
		return nil
	case byVariables:
		content, err = Firmware(s.dir)
	case byCertificate:
		content, err = readEnrolment(s.dir, string(byCertificate))
	}
	if err != nil {
		return err
	}
	return s.write(string(s.enrolment), content)
}

// writeDisk makes a copy, so that nothing that a person does with the file can change the image.
func (s scripts) writeDisk() error {
	name := "disk." + s.format
	baked, err := os.Open(s.dir.Path(clusterdir.ImageDir + "/" + name))
	if err != nil {
		return hints.With(err, fmt.Sprintf("keep %q among the formats in %s", s.format, s.dir.Path(bake.TemplateFile)))
	}
	defer baked.Close()
	return atomicfile.Write(s.path(name), 0o600, func(w io.Writer) error {
		_, err := io.Copy(w, baked)
		return err
	})
}
