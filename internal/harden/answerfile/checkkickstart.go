package answerfile

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/hardening"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/distribution"
	"github.com/strongroom/strongroom/internal/catalogue/host"
)

// command describes the supported arguments of a kickstart command or section.
type command struct {
	options string // names, separated by spaces; those with = have a value
	// need are required options.
	need string
	// aliases are other names of options, as NAME:OPTION, separated by spaces.
	aliases string
	// words is the number of arguments that are not options, and optional that of further ones.
	words, optional int
}

// commands are the supported commands. Others create accounts, download unverified files, use disks that are not listed, or set what the hardening replaces.
var commands = map[string]command{
	"cmdline":    {},
	"text":       {},
	"url":        {options: "url= proxy= sslcacert=", need: "url="},
	"repo":       {options: "name= baseurl= proxy= sslcacert= install", need: "name= baseurl="},
	"lang":       {words: 1, options: "addsupport="},
	"keyboard":   {optional: 1, options: "vckeymap= xlayouts= switch="},
	"timezone":   {optional: 1, options: "utc", aliases: "isUtc:utc"},
	"network":    {options: "bootproto= device= ip= netmask= gateway= nameserver= noipv6 noipv4 ipv6= ipv6gateway= activate onboot= hostname= mtu= bondslaves= bondopts= vlanid= interfacename="},
	"rootpw":     {options: "lock", need: "lock"},
	"firewall":   {options: "enabled", need: "enabled", aliases: "enable:enabled"},
	"selinux":    {options: "enforcing", need: "enforcing"},
	"firstboot":  {options: "disable", need: "disable", aliases: "disabled:disable"},
	"skipx":      {},
	"eula":       {options: "agreed", need: "agreed", aliases: "agree:agreed accepted:agreed accept:agreed"},
	"zerombr":    {},
	"ignoredisk": {options: "only-use=", need: "only-use="},
	"clearpart":  {options: "all drives= initlabel disklabel=", need: "drives="},
	"bootloader": {options: "boot-drive= append= location= timeout= iscrypted password=", need: "boot-drive="},
	"part":       {words: 1, options: "fstype= size= maxsize= grow asprimary fsoptions= ondisk= label= encrypted luks-version= passphrase=", need: "size= ondisk=", aliases: "type:fstype ondrive:ondisk"},
	"reboot":     {options: "eject"},
	"poweroff":   {},
	"shutdown":   {},
	"services":   {options: "enabled= disabled="},
}

// needed are commands that an unattended, secure installation requires.
var needed = []string{"url", "rootpw", "selinux", "firewall", "ignoredisk", "clearpart", "bootloader", "part", "%packages", "%pre", "%post"}

// sections are the supported sections.
var sections = map[string]command{
	"%packages":    {options: "exclude-weakdeps excludeWeakdeps excludedocs inst-langs= instLangs= nocore ignoremissing multilib timeout= retries="},
	"%pre":         {options: "erroronfail log= logfile= interpreter=", need: "erroronfail"},
	"%pre-install": {options: "erroronfail log= logfile= interpreter=", need: "erroronfail"},
	"%post":        {options: "erroronfail log= logfile= interpreter= nochroot", need: "erroronfail"},
	"%onerror":     {options: "erroronfail log= logfile= interpreter="},
	"%traceback":   {options: "erroronfail log= logfile= interpreter="},
}

// CheckKickstart accepts only supported commands and options, without an account, a password, an SSH server or swap, and with a single disk. It does not
// replace ksvalidator, which knows the versions of the format.
func CheckKickstart(text []byte) error {
	lines, wrong := kickstartLines(string(text))
	k := &kickstart{wrong: wrong, seen: map[string]bool{}}
	for _, l := range lines {
		k.line = l.line
		if strings.HasPrefix(l.words[0], "%") {
			k.section(l)
		} else {
			k.command(l.words[0], l.words[1:])
		}
	}
	for _, name := range needed {
		if !k.seen[name] {
			k.wrong = append(k.wrong, fmt.Errorf("%s is missing", name))
		}
	}
	if k.seen["%packages"] {
		k.wrong = append(k.wrong, k.packages.check()...)
	}
	for _, d := range k.disks {
		if d != k.disks[0] || !strings.HasPrefix(d, "disk/by-id/") || strings.Contains(d, ",") {
			k.wrong = append(k.wrong, fmt.Errorf("all commands must use the same disk below disk/by-id, got %s", strings.Join(slices.Compact(slices.Sorted(slices.Values(k.disks))), ", ")))
			break
		}
	}
	return report(k.wrong)
}

// optionLike matches a word that cannot be the value of an option, as -1 can.
var optionLike = regexp.MustCompile(`^-[^0-9]`)

type kickstart struct {
	wrong    []error
	seen     map[string]bool
	disks    []string
	packages packageSelection
	line     int
}

func (k *kickstart) bad(format string, args ...any) {
	k.wrong = append(k.wrong, fmt.Errorf("line %d: "+format, append([]any{k.line}, args...)...))
}

// options checks the arguments of a command or a section, and returns the values of options and the other arguments.
func (k *kickstart) options(name string, known command, words []string) (map[string]string, []string) {
	values := map[string]string{}
	var plain []string
	supported := strings.Fields(known.options)
	for i := 0; i < len(words); i++ {
		option, isOption := strings.CutPrefix(words[i], "--")
		if !isOption {
			plain = append(plain, words[i])
			continue
		}
		key, value, hasValue := strings.Cut(option, "=")
		for alias := range strings.FieldsSeq(known.aliases) {
			if other, option, _ := strings.Cut(alias, ":"); other == key {
				key = option
			}
		}
		switch {
		case slices.Contains(supported, key+"=") && !hasValue:
			// The value is the next argument.
			if i++; i == len(words) || optionLike.MatchString(words[i]) {
				k.bad("%s: --%s requires a value: write --%[3]s=VALUE", name, key)
				i--
				continue
			}
			value = words[i]
			fallthrough
		case slices.Contains(supported, key+"="):
			values[key+"="] = value
		case !slices.Contains(supported, key):
			k.bad("%s: unsupported option --%s", name, key)
		case hasValue:
			k.bad("%s: --%s has no value: write --%[3]s", name, key)
		default:
			values[key] = ""
		}
	}
	for n := range strings.FieldsSeq(known.need) {
		if _, ok := values[n]; !ok {
			k.bad("%s requires --%s", name, n)
		}
	}
	if len(plain) < known.words || len(plain) > known.words+known.optional {
		k.bad("%s requires %d arguments besides options, got %d", name, known.words, len(plain))
	}
	return values, plain
}

func (k *kickstart) command(name string, words []string) {
	if name == "partition" {
		name = "part"
	}
	known, ok := commands[name]
	if !ok {
		k.bad("unsupported command %s", name)
		return
	}
	if k.seen[name] && name != "part" && name != "repo" && name != "network" {
		k.bad("duplicate command %s", name)
	}
	k.seen[name] = true
	values, plain := k.options(name, known, words)
	for _, option := range []string{"only-use=", "drives=", "boot-drive=", "ondisk="} {
		if disk, ok := values[option]; ok {
			k.disks = append(k.disks, strings.TrimPrefix(disk, "/dev/"))
		}
	}
	for _, option := range []string{"url=", "baseurl="} {
		if url, ok := values[option]; ok {
			if err := checkURL(url, "https"); err != nil {
				k.bad("%s: %w", name, err)
			}
		}
	}
	if name == "part" && (slices.Contains(plain, "swap") || values["fstype="] == "swap") {
		k.bad("part: swap is not allowed")
	}
	if _, ok := values["passphrase="]; ok {
		k.bad("%s: everybody who can read this file knows the passphrase", name)
	}
	if _, ok := values["password="]; ok && name == "bootloader" {
		if _, crypted := values["iscrypted"]; !crypted {
			k.bad("bootloader: the password must be encrypted (--iscrypted)")
		}
	}
	if arguments, ok := values["append="]; ok {
		k.kernelArguments(arguments)
	}
	if name == "services" {
		for unit := range strings.SplitSeq(values["enabled="], ",") {
			if loginUnit(strings.TrimSpace(unit)) {
				k.bad("services: %s %s", strings.TrimSpace(unit), allowsLogin)
			}
		}
	}
}

func (k *kickstart) section(l kickstartLine) {
	name := l.words[0]
	known, ok := sections[name]
	if !ok {
		k.bad("unsupported section %s", name)
		return
	}
	k.seen[name] = true
	values, _ := k.options(name, known, l.words[1:])
	if _, outside := values["nochroot"]; name == "%post" && !outside && runsHardening.MatchString(l.body) {
		k.bad("the %%post that hardens the system requires --nochroot")
	}
	if name == "%packages" {
		if _, ok := values["nocore"]; ok {
			k.packages.noCore = true
		}
		k.packages.add(l)
	}
}

// kernelArguments refuses the arguments that would close the gate. The installation would refuse them too, but only at its end.
func (k *kickstart) kernelArguments(line string) {
	catalogue, err := hardening.Load()
	if err != nil {
		k.bad("%w", err)
		return
	}
	stated, err := catalogue.Compile(control.Profile{Server: "vault", Platform: "metal", Layout: distribution.Installed, Distribution: "rhel/10"})
	if err != nil {
		k.bad("%w", err)
		return
	}
	for _, argument := range host.ParseKernelArguments([]byte(line)) {
		forbids := func(r control.Resource) bool {
			rule, ok := r.(interface{ Forbids(argument string) bool })
			return ok && rule.Forbids(argument)
		}
		for _, c := range stated.Controls {
			if c.Severity == control.Must && slices.ContainsFunc(c.Resources, forbids) {
				k.bad("bootloader: the control %s forbids the kernel argument %s: remove it from --append", c.ID, argument)
			}
		}
	}
}
