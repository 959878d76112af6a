package lab

import (
	"io"
	"os"
	"strings"

	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
	"github.com/strongroom/strongroom/internal/platform/vm"
)

// Console returns the path of the file with a machine's console.
func (l Lab) Console(m vm.Machine) string { return l.machines.Console(m.Label) }

// LastConsoleLine implements [vm.ConsoleReader].
func (d driver) LastConsoleLine(m vm.Machine) string { return lastLine(d.Console(m)) }

// consoleTail is how many bytes are read of a console, whose file grows with each boot.
const consoleTail = 4096

// lastLine returns the last line of a console's file that contains text, or "" if the file cannot be read.
func lastLine(path string) string {
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	_, _ = file.Seek(-consoleTail, io.SeekEnd) // A shorter file is read from its start.
	tail, err := io.ReadAll(file)
	if err != nil {
		return ""
	}
	text := qemu.PlainText(tail)
	line := text[strings.LastIndex(text, "\n")+1:]
	return strings.Join(strings.Fields(line), " ")
}
