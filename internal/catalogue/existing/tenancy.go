package existing

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/host"
)

var singleTenant = check{
	id: "single-tenant",
	verify: func(r *run) {
		processes, err := r.Processes()
		if err != nil {
			r.unknown("/proc", "readable", err)
			return
		}
		var tenants, units, programs, jobs []string // jobs run this verification
		for _, p := range processes {
			if unit, _ := owner(p.ControlGroup); p.Name == "hostcheck" {
				jobs = append(jobs, unit)
			}
		}
		for _, p := range processes {
			if slices.Contains(containerHelpers, p.Name) || slices.ContainsFunc(r.servers, func(s *Server) bool { return s.contains(p) }) {
				continue
			}
			unit, container := owner(p.ControlGroup)
			program := fmt.Sprintf("%s (process %d)", p.Name, p.PID)
			switch {
			case container != "":
				tenants, programs = append(tenants, program+" in a "+container+" container"), append(programs, program)
			case unit != "" && !isSystem(unit) && !slices.Contains(jobs, unit) && !slices.Contains(units, unit):
				tenants, units = append(tenants, unit), append(units, unit)
			case unit == "" && leftBehind(p):
				tenants, programs = append(tenants, program+" of no service"), append(programs, program)
			}
		}
		var fix []string
		if len(units) > 0 {
			fix = append(fix, "# move what is needed to other machines, and stop the rest: systemctl disable --now "+quote(units...))
		}
		if len(programs) > 0 {
			fix = append(fix, "# end "+list(programs, "")+", and what starts them")
		}
		r.hold(len(tenants) == 0, "services and containers", "the server, the system and its monitoring", list(tenants, "nothing else"), fix...)
		for _, s := range r.servers {
			if s.Container != "" {
				r.fail(s.String(), "a machine of its own", "in a container, which shares the kernel with all others: the lowest tier of the guide",
					"# run the server as a systemd service on a machine of its own")
			}
		}
	},
}

// containerHelpers are programs of Podman and Docker that belong to a container, outside of its control group.
var containerHelpers = []string{"aardvark-dns", "catatonit", "conmon", "containerd-shim", "docker-proxy", "pasta", "pasta.avx2", "rootlessport", "slirp4netns"}

// contains reports whether a process belongs to a server: the server itself, its plugins, or what its unit or container needs.
func (s *Server) contains(p host.ProcessSummary) bool {
	unit, _ := owner(p.ControlGroup)
	return s.PID != 0 && (p.ControlGroup == s.Process.ControlGroup || s.Unit != "" && unit == s.Unit)
}

// leftBehind reports whether somebody started a program by hand and left: it is in a login session, but its parent is gone. Some programs that belong to
// sessions are like that too.
func leftBehind(p host.ProcessSummary) bool {
	return p.Parent == 1 && strings.HasSuffix(p.ControlGroup, ".scope") && !strings.HasSuffix(p.ControlGroup, "/init.scope") &&
		!slices.ContainsFunc([]string{"login", "sshd", "tmux", "screen", "SCREEN", "ssh-agent", "gpg-agent", "dbus-"}, func(name string) bool { return strings.HasPrefix(p.Name, name) })
}

// systemUnits are patterns of the services of distributions and clouds, and of agents for administration, monitoring, logs and security. An agent or proxy of
// Vault beside the server is no tenant either; a second server is a finding of server-found.
var systemUnits = strings.Fields(`
	systemd-* dbus* polkit* getty@* serial-getty@* console-getty* udev* rtkit* accounts-daemon* packagekit* snapd* udisks2* upower* fwupd* thermald*
	ssh* gpg-agent* cron* anacron* atd* acpid* auditd* rsyslog* syslog* logrotate* fstrim* e2scrub* man-db* plocate* apt-* dnf-* unattended-upgrades* sysstat*
	kdump* microcode* abrt* apport* update-motd* motd-news* update-notifier* setroubleshoot* pcscd*
	irqbalance* rngd* haveged* tuned* mcelog* rasdaemon* smartd* smartmontools* lvm2-* dm-event* mdmonitor* multipathd* iscsi* libstoragemgmt*
	chrony* ntp* NetworkManager* nm-cloud-setup* policy-routes@* refresh-policy-routes@* nis-domainname* networkd-dispatcher* ifup@* networking* dhc* wpa_supplicant* ModemManager* resolvconf* unbound* dnsmasq* lldpd* keepalived*
	nftables* firewalld* ufw* fail2ban* apparmor* selinux* audit-rules* sssd* oddjobd* certmonger* nscd* nslcd* gssproxy* rpcbind* rhsm* rhc* insights* ubuntu-* ua-* esm-cache* snap.canonical-livepatch* landscape-client*
	cloud-* amazon-ssm* snap.amazon-ssm* amazon-cloudwatch-agent* ec2-* google-* gce-* walinuxagent* waagent* hv-* hypervk* qemu-guest-agent* open-vm-tools* vmtoolsd* vgauth* oslogin*
	*exporter* prometheus-node* telegraf* collectd* pmcd* pmlogger* pmie* zabbix-agent* datadog-agent* newrelic* nagios-nrpe* nrpe* check-mk* check_mk* consul* otelcol*
	alloy* promtail* vector* fluent* td-agent* filebeat* metricbeat* auditbeat* elastic-agent* splunk* nxlog*
	wazuh-agent* falco* falcon-sensor* osqueryd* crowdsec* clamav* clamd* mdatp* sentinelone* ds_agent* qualys* nessus* tanium* ir_agent*
	puppet* salt-minion* chef-client*
	hostcheck* strongroom-* vault* openbao* bao*`)

// isSystem reports whether a service belongs to the system.
func isSystem(unit string) bool {
	return slices.ContainsFunc(systemUnits, func(pattern string) bool {
		ok, _ := path.Match(pattern, unit)
		return ok
	})
}
