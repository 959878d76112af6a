package adopt

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/vault/auditdevice"
)

// auditOptions are the options of a device that node.hcl has too, by the type of the device.
var auditOptions = map[string][]string{
	"file":   {"format", "hmac_accessor", "elide_list_responses"},
	"syslog": {"format", "hmac_accessor", "elide_list_responses", "facility"},
	"socket": {"format", "hmac_accessor", "elide_list_responses", "address", "socket_type", "write_timeout"},
}

// audit checks that a node can use each audit device. The devices are part of the cluster's data, so every member that
// becomes active opens all of them.
func (p *planner) audit() {
	p.old.take("audit")
	maps.DeleteFunc(p.old.top.values, func(key string, _ []string) bool { return strings.HasPrefix(key, "audits.") })
	devices := p.storedAuditDevices()
	var kinds []string
	hasFile := slices.ContainsFunc(slices.Collect(maps.Values(devices)), func(d auditDevice) bool {
		return d.Options["file_path"] == p.auditFile() && p.auditObstacle(d) == ""
	})
	for _, name := range slices.Sorted(maps.Keys(devices)) {
		d, subject := devices[name], "audit device "+name
		if d.Options["hmac_accessor"] != "" && !isTrue(d.Options["hmac_accessor"]) {
			p.Parameters["audit_hmac_accessor"] = "false"
		}
		if !slices.Contains(kinds, d.Type) && (d.Type != "socket" || p.auditObstacle(d) == "") {
			p.keepAuditOptions(subject, d)
			kinds = append(kinds, d.Type)
		}
		switch obstacle := p.auditObstacle(d); {
		case obstacle == "":
			p.usableAuditDevice(subject, d)
		case p.Server == "openbao":
			p.replaceOpenBaoAuditDevice(subject, name, d, obstacle, hasFile)
			hasFile = hasFile || d.Type != "syslog"
		default:
			p.replaceAuditDevice(subject, name, d, obstacle, hasFile, devices)
			hasFile = true
		}
	}
	if p.Server == "openbao" {
		p.nameAuditDevices(devices)
	}
	if p.in.Cluster != nil && p.in.Cluster.audit != nil && len(kinds) < 2 && p.Server == "vault" {
		p.find(Change, "audit devices", "The cluster has fewer than two types of audit devices, so the nodes will report "+
			"that the control api-audit-devices-two fails.",
			"After the move, enable a file device with file_path="+p.auditFile()+" and a syslog device with tag=vault-audit.")
	}
}

// storedAuditDevices returns the cluster's devices. If it has not listed them, they are those that OpenBao's files declare.
func (p *planner) storedAuditDevices() auditdevice.Table {
	declared := auditdevice.Table{}
	if p.in.Files != nil && p.Server == "openbao" {
		for _, s := range p.in.Files.config.all("audit") {
			declared.Declare(s.label, s.values)
		}
	}
	cluster := p.in.Cluster
	if cluster == nil || cluster.audit == nil {
		return declared
	}
	stored := auditdevice.Table(maps.Clone(cluster.audit))
	if cluster.config != nil {
		stored.SetOrigins(cluster.config.top.values["audits.path"])
	} else {
		stored.SetOrigins(declared.Paths())
	}
	return stored
}

func (p *planner) auditFile() string { return p.product.Audit + "/audit.log" }

func auditPath(d auditDevice) string { return cmp.Or(d.Options["file_path"], d.Options["path"]) }

// auditObstacle says why a device cannot stay, or returns "".
func (p *planner) auditObstacle(d auditDevice) string {
	const lost = " A node that can use none of the devices cannot become active."
	file := auditPath(d)
	mode, _ := strconv.ParseUint(d.Options["mode"], 8, 32)
	switch {
	case auditOptions[d.Type] == nil:
		return "A node has no audit device of the type " + d.Type + "." + lost
	case d.Type == "file" && !isStream(file) && path.Dir(path.Clean(file)) != p.product.Audit:
		return "A node cannot write " + file + ", because its audit partition is " + p.product.Audit + "." + lost
	case d.Type == "file" && !isStream(file) && path.Clean(file) != p.auditFile():
		return "A node rotates and watches only " + p.auditFile() + ", so " + file + " would grow until the server stops answering."
	case d.Type == "socket" && (strings.HasPrefix(d.Options["socket_type"], "unix") || isLocal(hostOf(d.Options["address"]))):
		return "The device sends to a program on the member itself, and a node runs no such program." + lost
	case isTrue(d.Options["log_raw"]):
		return "With log_raw, the device writes secrets in clear text to a node's disk or journal."
	case d.Type == "file" && (d.Options["prefix"] != "" || mode&0o177 != 0):
		return "A node's audit log has no prefix, and only the server may read it."
	}
	return ""
}

func isStream(file string) bool {
	return strings.EqualFold(file, "stdout") || strings.EqualFold(file, "discard")
}

func (p *planner) keepAuditOptions(subject string, d auditDevice) {
	if auditOptions[d.Type] == nil {
		return
	}
	block := p.node.block("audit", d.Type)
	for _, option := range auditOptions[d.Type] {
		if value := d.Options[option]; value != "" {
			block.set(option, value).from(subject)
		}
	}
	if len(block.items) == 0 {
		block.remove()
	}
}

func (p *planner) usableAuditDevice(subject string, d auditDevice) {
	tag := p.product.ID + "-audit"
	switch {
	case d.Type == "socket":
		p.connects(subject, d.Options["address"])
	case p.Server == "openbao" && !d.ByAPI: // the nodes declare their own in its place
	case d.Type == "syslog" && d.Options["tag"] != tag, d.Type == "file" && strings.EqualFold(auditPath(d), "stdout"):
		p.find(Change, subject, "On a node the entries go to the journal without the tag "+tag+", so they count as ordinary "+
			"logs, and everybody who may read those sees them.", "After the move, replace the device by a syslog device with tag="+tag+".")
	}
}

func (p *planner) replaceAuditDevice(subject, name string, d auditDevice, obstacle string, hasFile bool, all map[string]auditDevice) {
	remedy := "Disable the device. Its salt is then lost, and with it the way to search its old entries for a value."
	var commands []string
	if !hasFile {
		next := "node-file"
		for all[next+"/"].Type != "" {
			next += "-2"
		}
		enable := []string{"vault", "audit", "enable", "-path=" + next, "file", "file_path=" + p.auditFile()}
		for _, option := range auditOptions["file"] {
			if value := d.Options[option]; value != "" {
				enable = append(enable, option+"="+value)
			}
		}
		commands = append(commands, hints.Quote(enable...))
		remedy = "Create " + p.product.Audit + " on every old member, owned by the server's account, and enable a device " +
			"that writes there. Then disable the old device. Its salt is lost, and with it the way to search its old entries " +
			"for a value. To send the entries off a node, see imagebuild help logs."
	}
	p.find(Blocker, subject, obstacle, remedy, append(commands, hints.Quote("vault", "audit", "disable", "--", name))...)
}
