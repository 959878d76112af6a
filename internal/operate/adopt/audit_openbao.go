package adopt

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/render"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

// nameAuditDevices names the devices that the nodes declare. A device keeps its name, and with it its salt, unless the
// answer audit.TYPE.name gives another one.
func (p *planner) nameAuditDevices(devices auditdevice.Table) {
	kept := maps.Clone(devices)
	maps.DeleteFunc(kept, func(_ string, d auditdevice.Device) bool { return d.ByAPI || p.auditObstacle(d) != "" })
	for _, kind := range slices.Sorted(maps.Keys(auditOptions)) {
		name := strings.TrimSuffix(kept.PathOfType(kind), "/")
		if name != kind && node.IsAuditName(name) {
			p.node.block("audit", kind).set("name", name).from("audit device " + name + "/")
		}
	}
}

// compareAuditDevices compares the devices of the finished node.hcl with those that the cluster has stored.
func (p *planner) compareAuditDevices() {
	declared := p.auditDevicesOfNode()
	if declared == nil {
		return
	}
	stored := p.storedAuditDevices()
	for _, c := range auditdevice.Conflicts(declared, stored) {
		if stored.Has(c.Path) && p.auditObstacle(stored[c.Path]) != "" {
			continue // it has a blocker whose remedy removes it
		}
		d := declared[c.Path]
		p.find(Blocker, "audit device "+c.Path, "No node could become active, because "+sentence(c.Reason),
			fmt.Sprintf("Give the nodes' device a new name with --set audit.%s.name=%s. Do not edit the block on the "+
				"old members, which could then not become active either.", d.Type, d.UniqueName()))
	}
	removed := auditdevice.Removed(declared, stored)
	for _, path := range stored.Paths() {
		d := stored[path]
		if declared.Has(path) || p.auditObstacle(d) != "" {
			continue
		}
		p.undeclaredAuditDevice(path, d, declared, slices.Contains(removed, path))
	}
}

// undeclaredAuditDevice reports a usable device that the nodes do not declare.
func (p *planner) undeclaredAuditDevice(path string, d auditdevice.Device, declared auditdevice.Table, removed bool) {
	subject := "audit device " + path
	successor := declared.PathOfType(d.Type)
	// What a file device writes to stdout reaches the journal, as the entries of the nodes' syslog device do.
	sameReceiver := successor != "" && declared[successor].Options["address"] == d.Options["address"]
	switch {
	case removed && sameReceiver:
		p.find(Change, subject, "The first node that becomes active replaces the device by "+successor+", which has another salt.",
			"Before the move, hash the values that you want to find in its old entries, with sys/audit-hash.")
	case removed:
		p.find(Blocker, subject, "The first node that becomes active removes the device, because node.hcl does not declare "+
			"it. A node has at most one socket device.",
			"Let one receiver forward the entries, and remove the other blocks from the old members' configuration.")
	case sameReceiver:
		p.find(Change, subject, "The device was enabled through the API, so it stays beside the nodes' "+successor+
			", and every request is recorded twice.", "Disable it after the move.", hints.Quote("bao", "audit", "disable", "--", path))
	}
}

// auditDevicesOfNode returns what a node declares with the valid node.hcl. It is nil for Vault.
func (p *planner) auditDevicesOfNode() auditdevice.Table {
	image, err := p.image()
	if err != nil {
		return nil // validate reports it
	}
	r := rendering{examples: true}
	r.body(p.node)
	config, err := node.Parse(NodeFile, r.text.Bytes(), image)
	if err != nil {
		return nil
	}
	return render.DeclaredAudit(p.product, config.Audit)
}

// replaceOpenBaoAuditDevice reports a device that a node cannot use. Its successor needs a new name, because the old
// members cannot change a device either.
func (p *planner) replaceOpenBaoAuditDevice(subject, path string, d auditdevice.Device, obstacle string, hasFile bool) {
	var steps, commands []string
	if d.Type == "syslog" || !hasFile {
		usual := render.DeclaredAudit(p.product, nil)
		next, isUsual := usual[auditdevice.PathOf(d.Type)]
		if !isUsual {
			next = usual["file/"]
		}
		for _, option := range auditOptions[next.Type] {
			if value := d.Options[option]; value != "" {
				next.Options[option] = value
			}
		}
		if next.Type == "file" {
			steps = append(steps, "create "+p.product.Audit+" for the server's account")
		}
		steps = append(steps, "add the block "+auditBlock(next))
	}
	last := ""
	if d.ByAPI {
		last = "Disable the old device. "
		commands = append(commands, hints.Quote("bao", "audit", "disable", "--", path))
	} else {
		steps = append(steps, "remove the old block")
	}
	remedy := last + "The old device's salt is lost, and with it the way to search its entries for a value."
	if len(steps) > 0 {
		remedy = "On every old member, " + list(append(steps, "send the server SIGHUP")) + ". " + remedy +
			" Afterwards name the active node in VAULT_ADDR, because standbys before 2.6 still list a removed block."
	}
	p.find(Blocker, subject, obstacle, remedy, commands...)
}

// auditBlock writes the declaration of a device on one line.
func auditBlock(d auditdevice.Device) string {
	var options []string
	for _, name := range slices.Sorted(maps.Keys(d.Options)) {
		options = append(options, fmt.Sprintf("%s = %q", name, d.Options[name]))
	}
	return fmt.Sprintf("audit %q %q { options { %s } }", d.Type, d.UniqueName(), strings.Join(options, ", "))
}
