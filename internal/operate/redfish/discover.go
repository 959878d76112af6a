package redfish

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"path"
	"slices"

	"github.com/stmcginnis/gofish/schemas"
)

// Hardware is what an inventory needs to know about a system. Its Description has neither MACs nor Methods.
type Hardware struct {
	Description
	Shared bool // the BMC controls further systems
	Ports  []Port
	Disks  []Disk
	Err    error // why ports or disks may be missing
}

// Port is a network port.
type Port struct {
	Name string
	MAC  net.HardwareAddr
	Up   bool
}

// Disk is a drive, or the volume that a RAID controller presents in place of its drives.
type Disk struct {
	Name, Serial string
	Bytes        int64
	NAA, EUI     string // durable names, in the BMC's spelling
}

// Discover reads all systems of a BMC. It changes nothing.
func Discover(ctx context.Context, config Config) (all []Hardware, err error) {
	m, err := open(ctx, config)
	if err != nil {
		return nil, err
	}
	defer m.Close()
	defer m.wrap(&err, "read the hardware")
	links, err := m.session.members(ctx, m.session.root.Systems)
	if len(links) == 0 {
		return nil, cmp.Or(err, errNoRedfish)
	}
	for _, link := range links {
		s, err := get[system](ctx, m.session, link)
		if err != nil {
			return all, err
		}
		s.ID = path.Base(link.String()) // as [Config.System] selects it
		ports, portsErr := m.ports(ctx, s)
		disks, disksErr := m.disks(ctx, s)
		all = append(all, Hardware{s.describe(), len(links) > 1, ports, disks, errors.Join(portsErr, disksErr)})
	}
	return all, nil
}

// ports lists a port twice if its address is not its permanent one.
func (m *Machine) ports(ctx context.Context, s system) (ports []Port, err error) {
	all, err := each[struct{ ID, MACAddress, PermanentMACAddress, LinkStatus string }](ctx, m.session, s.EthernetInterfaces)
	for _, port := range all {
		for _, text := range []string{port.MACAddress, port.PermanentMACAddress} {
			mac, invalid := net.ParseMAC(text)
			known := slices.ContainsFunc(ports, func(p Port) bool { return bytes.Equal(p.MAC, mac) })
			if invalid == nil && !known && !bytes.Equal(mac, make([]byte, len(mac))) {
				ports = append(ports, Port{printable(port.ID), mac, port.LinkStatus == "LinkUp"})
			}
		}
	}
	return ports, err
}

// device is a Drive, a Volume, or a device of a SimpleStorage.
type device struct {
	Name, Model, SerialNumber, RAIDType, VolumeType string
	CapacityBytes                                   int64
	Identifiers                                     []struct{ DurableName, DurableNameFormat string }
	Links                                           struct{ Drives []schemas.Link }
}

func (d device) disk() Disk {
	disk := Disk{Name: printable(cmp.Or(d.Model, d.Name)), Serial: printable(d.SerialNumber), Bytes: d.CapacityBytes}
	for _, id := range d.Identifiers {
		switch id.DurableNameFormat {
		case "NAA":
			disk.NAA = printable(id.DurableName)
		case "NGUID": // Linux prefers it.
			disk.EUI = printable(id.DurableName)
		case "EUI":
			disk.EUI = cmp.Or(disk.EUI, printable(id.DurableName))
		}
	}
	return disk
}

func (m *Machine) disks(ctx context.Context, s system) (disks []Disk, _ error) {
	controllers, err := each[storage](ctx, m.session, s.Storage)
	if err == nil && len(controllers) == 0 {
		controllers, err = each[storage](ctx, m.session, s.SimpleStorage)
	}
	if err != nil {
		return nil, err
	}
	for _, controller := range controllers {
		devices, err := m.devices(ctx, controller)
		if err != nil {
			return nil, err // A part of the list could make a size seem unique.
		}
		for _, d := range devices {
			if d.CapacityBytes > 0 { // Empty bays are listed too.
				disks = append(disks, d.disk())
			}
		}
	}
	return disks, nil
}

// storage is a Storage or a SimpleStorage.
type storage struct {
	Drives  []schemas.Link
	Volumes schemas.Link
	Devices []device
}

// devices returns what an operating system sees of a controller.
func (m *Machine) devices(ctx context.Context, c storage) ([]device, error) {
	if len(c.Drives)+len(c.Devices) > mostMembers {
		return nil, fmt.Errorf("%w: a controller has more than %d drives", errMisbehaves, mostMembers)
	}
	volumes, err := each[device](ctx, m.session, c.Volumes)
	if err != nil {
		return nil, err
	}
	devices := c.Devices
	for _, v := range volumes {
		if kind := cmp.Or(v.RAIDType, v.VolumeType); kind == "" || kind == "None" || kind == "RawDevice" {
			continue
		}
		devices = append(devices, v)
		c.Drives = slices.DeleteFunc(c.Drives, func(l schemas.Link) bool { return slices.Contains(v.Links.Drives, l) })
	}
	drives, err := getAll[device](ctx, m.session, c.Drives)
	return append(devices, drives...), err
}
