package twoyears

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/internal/platform/vm"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

const mostMachines = 4

func machineName(number int) string    { return fmt.Sprint("prod-", number) }
func machineAddress(number int) string { return fmt.Sprint("10.0.2.", 64+number) }
func machineMAC(number int) string     { return fmt.Sprintf("52:54:00:00:01:%02x", number) }
func machineBlock(number int) string {
	return `(?s)\nmachine "` + machineName(number) + `" \{.*?\n\}\n`
}

// bootstrapBlock is in the first machine of an earlier release's directory.
var bootstrapBlock = regexp.MustCompile(`(?s)\n    bootstrap \{.*?\n    \}`)

func (s *story) machinesCome() bool {
	if len(s.machines) == mostMachines {
		return false
	}
	for range max(1, 3-len(s.machines)) {
		s.copyLastBlock()
	}
	return true
}

func (s *story) copyLastBlock() {
	last := s.machines[len(s.machines)-1]
	s.delivered++
	s.machines = append(s.machines, s.delivered)
	s.happens("%s is added to the inventory.", machineName(s.delivered))
	text := s.onDuty.read(inventory)
	block := regexp.MustCompile(machineBlock(last)).FindString(text)
	for _, setting := range []func(int) string{machineName, machineAddress, machineMAC} {
		block = strings.ReplaceAll(block, setting(last), setting(s.delivered))
	}
	s.onDuty.write(inventory, text+bootstrapBlock.ReplaceAllString(block, ""))
}

func (s *story) machineGoes() bool {
	if len(s.machines) == 1 {
		return false
	}
	s.happens("%s is deleted from the inventory.", machineName(s.machines[0]))
	s.onDuty.edit(machineBlock(s.machines[0]), "")
	s.machines = s.machines[1:]
	return true
}

func (s *story) created() []vm.Machine { return must.Get(vm.Recorded(s.labState() + "/machines.json")) }

func (s *story) machineDies() bool {
	if len(s.machines) < 3 {
		return false
	}
	m := pick(s, s.created())
	s.happens("%s dies.", m.Name)
	s.destroy(m)
	s.dead = m.Name
	return true
}

func (s *story) machineLosesPower() bool {
	m := pick(s, s.created())
	s.happens("%s loses its power.", m.Name)
	s.cutPower(m)
	return true
}

func (s *story) powerFails() bool {
	s.happens("All machines lose their power.")
	for _, m := range s.created() {
		s.cutPower(m)
	}
	return true
}

func (s *story) destroyAll() {
	for _, m := range s.created() {
		s.destroy(m)
	}
}
