package datadisk_test

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node/datadisk"
)

func TestRandomBytesAreEmptyOnlyOnAnEBSVolume(t *testing.T) {
	const ec2 = "Amazon EC2"
	type identity struct{ model, serial string }
	ebs := identity{"Amazon Elastic Block Store", "vol0123456789abcdef0"}
	random := make([]byte, 2<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(random)
	for name, c := range map[string]struct {
		vendor  string
		disk    identity
		fill    func(machine, string)
		refusal string
	}{
		"a new volume":           {ec2, ebs, nil, ""},
		"only its volume id":     {ec2, identity{"NVMe", ebs.serial}, nil, ""},
		"only its model":         {ec2, identity{ebs.model, ""}, nil, ""},
		"zeros between":          {ec2, ebs, patch(64<<10, make([]byte, 512<<10)), ""},
		"a first boot cut short": {ec2, ebs, patch(1<<20, make([]byte, 1024)), ""},
		"a LUKS header":          {ec2, ebs, patch(0, []byte("LUKS\xba\xbe\x00\x01")), "crypto_LUKS"},
		"an array at the end":    {ec2, ebs, arrayAtTheEnd, "linux_raid_member"},
		"an empty GPT":           {ec2, ebs, emptyTable, "gpt"},
		"an unknown header":      {ec2, ebs, patch(8192, append([]byte("ACMEDB"), make([]byte, 122)...)), "unknown data"},
		"text":                   {ec2, ebs, patch(1<<20-4096, base64.StdEncoding.AppendEncode(nil, random[:3072])), "unknown data"},
		"an instance store":      {ec2, identity{"Amazon EC2 NVMe Instance Storage", "AWS1A2B3C4D5E6F7A8B9"}, nil, "unknown data"},
		"a physical machine":     {"Dell Inc.", identity{"Samsung SSD 990 PRO", "S6Z2NF0W123456"}, nil, "unknown data"},
		"outside EC2":            {"QEMU", ebs, nil, "unknown data"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			path := m.disk("nvme1n1", "nvme-data", size)
			m.write("sys/class/dmi/id/sys_vendor", c.vendor+"\n")
			m.write("sys/block/nvme1n1/device/model", fmt.Sprintf("%-40s\n", c.disk.model))
			m.write("sys/block/nvme1n1/device/serial", c.disk.serial+"\n")
			patch(0, random)(m, path)
			if c.fill != nil {
				c.fill(m, path)
			}
			signatures := m.run("wipefs", "--no-act", "--noheadings", "--output", "TYPE,OFFSET,LABEL", path)
			state, _, err := datadisk.Check(m.root, selector(t, "id:nvme-data"), []byte(signatures))
			if c.refusal == "" && state != datadisk.Empty {
				t.Errorf("state %d, error %v, want an empty disk", state, err)
			}
			if c.refusal != "" && (state != datadisk.Foreign || !strings.Contains(hints.Render(err), c.refusal)) {
				t.Errorf("state %d, error %v, want a refusal with %q", state, err, c.refusal)
			}
		})
	}
}
