// Package resource implements the kinds of desired state, such as a sysctl or a mount. Render and Verify of a kind use the same
// fields. To add a kind, write a file and add a line to [Kinds].
package resource

import (
	"github.com/strongroom/strongroom/internal/catalogue/control"
)

// Kind creates the empty resource into which an entry of the catalogue or a baseline is decoded.
type Kind struct {
	Name string
	New  func() control.Resource
}

// Kinds lists all supported kinds, in the order of the documentation.
var Kinds = []Kind{
	{"sysctl", func() control.Resource { return new(Sysctl) }},
	{"network_links", func() control.Resource { return new(NetworkLinks) }},
	{"interface_sysctl", func() control.Resource { return new(InterfaceSysctl) }},
	{"kernel_fact", func() control.Resource { return new(KernelFact) }},
	{"swap", func() control.Resource { return new(Swap) }},
	{"file", func() control.Resource { return new(File) }},
	{"write_protected", func() control.Resource { return new(WriteProtected) }},
	{"absent", func() control.Resource { return new(Absent) }},
	{"pristine", func() control.Resource { return new(Pristine) }},
	{"programs_absent", func() control.Resource { return new(ProgramsAbsent) }},
	{"root_tree", func() control.Resource { return new(RootTree) }},
	{"os_release", func() control.Resource { return new(OSRelease) }},
	{"mounts", func() control.Resource { return new(Mounts) }},
	{"mount", func() control.Resource { return new(Mount) }},
	{"kernel_argument", func() control.Resource { return new(KernelArgument) }},
	{"kernel_arguments_absent", func() control.Resource { return new(KernelArgumentsAbsent) }},
	{"cpu_vulnerabilities", func() control.Resource { return new(CPUVulnerabilities) }},
	{"kernel_module", func() control.Resource { return new(KernelModule) }},
	{"unit_state", func() control.Resource { return new(UnitState) }},
	{"unit_property", func() control.Resource { return new(UnitProperty) }},
	{"unit_definition", func() control.Resource { return new(UnitDefinition) }},
	{"generators", func() control.Resource { return new(Generators) }},
	{"accounts_known", func() control.Resource { return new(AccountsKnown) }},
	{"account", func() control.Resource { return new(Account) }},
	{"listener", func() control.Resource { return new(Listener) }},
	{"firewall", func() control.Resource { return new(Firewall) }},
	{"outbound", func() control.Resource { return new(Outbound) }},
	{"process_limits", func() control.Resource { return new(ProcessLimits) }},
	{"tls_listener", func() control.Resource { return new(TLSListener) }},
	{"apparmor_profile", func() control.Resource { return new(AppArmorProfile) }},
	{"apparmor_process", func() control.Resource { return new(AppArmorProcess) }},
	{"selinux", func() control.Resource { return new(SELinux) }},
	{"audit_devices", func() control.Resource { return new(AuditDevices) }},
	{"root_tokens", func() control.Resource { return new(RootTokens) }},
	{"user_lockout", func() control.Resource { return new(UserLockout) }},
	{"autopilot", func() control.Resource { return new(Autopilot) }},
	{"process", func() control.Resource { return new(Process) }},
	{"executable", func() control.Resource { return new(Executable) }},
	{"plugins", func() control.Resource { return new(Plugins) }},
	{"pkcs11_library", func() control.Resource { return new(PKCS11Library) }},
	{"open_files", func() control.Resource { return new(OpenFiles) }},
	{"units", func() control.Resource { return new(Units) }},
	{"processes", func() control.Resource { return new(Processes) }},
	{"sessions", func() control.Resource { return new(Sessions) }},
	{"home_traces", func() control.Resource { return new(HomeTraces) }},
	{"leaked_secrets", func() control.Resource { return new(LeakedSecrets) }},
	{"process_secrets", func() control.Resource { return new(ProcessSecrets) }},
	{"clock", func() control.Resource { return new(Clock) }},
	{"secure_boot", func() control.Resource { return new(SecureBoot) }},
	{"tpm", func() control.Resource { return new(TPM) }},
	{"measured", func() control.Resource { return new(Measured) }},
	{"self_unseal", func() control.Resource { return new(SelfUnseal) }},
	{"slots", func() control.Resource { return new(Slots) }},
	{"virtualization", func() control.Resource { return new(Virtualization) }},
	{"unavailable", func() control.Resource { return new(Unavailable) }},
	{"vault_config", func() control.Resource { return new(VaultConfig) }},
	{"server_settings", func() control.Resource { return new(ServerSettings) }},
	{control.KindProcedure, func() control.Resource { return new(Procedure) }},
}

// New returns an empty resource of a kind.
func New(kind string) (control.Resource, bool) {
	for _, k := range Kinds {
		if k.Name == kind {
			return k.New(), true
		}
	}
	return nil, false
}

// KindNames lists the supported kinds, for error messages.
func KindNames() []string {
	names := make([]string, len(Kinds))
	for i, k := range Kinds {
		names[i] = k.Name
	}
	return names
}
