package answerfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// Types of values, as errors name them.
const (
	isMapping = "a mapping"
	isList    = "a list"
	isText    = "a text"
	isNumber  = "a number"
	isBoolean = "true or false"
	isNull    = "null"
)

// keys are the supported keys and the types of their values, which Subiquity insists on. It silently ignores unknown keys at the top level. A path has * for
// names that the user chooses and [] for the items of a list.
var keys = map[string][]string{
	"version":                                     {isNumber},
	"interactive-sections":                        {isList},
	"interactive-sections[]":                      {isText},
	"early-commands":                              {isList},
	"early-commands[]":                            {isText, isList},
	"early-commands[][]":                          {isText},
	"late-commands":                               {isList},
	"late-commands[]":                             {isText, isList},
	"late-commands[][]":                           {isText},
	"error-commands":                              {isList},
	"error-commands[]":                            {isText, isList},
	"error-commands[][]":                          {isText},
	"locale":                                      {isText},
	"keyboard":                                    {isMapping},
	"keyboard.layout":                             {isText},
	"keyboard.variant":                            {isText},
	"keyboard.toggle":                             {isText, isNull},
	"timezone":                                    {isText},
	"source":                                      {isMapping},
	"source.id":                                   {isText},
	"source.search_drivers":                       {isBoolean},
	"refresh-installer":                           {isMapping},
	"refresh-installer.update":                    {isBoolean},
	"refresh-installer.channel":                   {isText},
	"proxy":                                       {isText, isNull},
	"network":                                     {isMapping},
	"network.version":                             {isNumber},
	"network.ethernets":                           {isMapping},
	"network.ethernets.*":                         {isMapping},
	"network.ethernets.*.match":                   {isMapping},
	"network.ethernets.*.match.name":              {isText},
	"network.ethernets.*.match.macaddress":        {isText},
	"network.ethernets.*.match.driver":            {isText},
	"network.ethernets.*.dhcp4":                   {isBoolean},
	"network.ethernets.*.dhcp6":                   {isBoolean},
	"network.ethernets.*.addresses":               {isList},
	"network.ethernets.*.addresses[]":             {isText},
	"network.ethernets.*.routes":                  {isList},
	"network.ethernets.*.routes[]":                {isMapping},
	"network.ethernets.*.routes[].to":             {isText},
	"network.ethernets.*.routes[].via":            {isText},
	"network.ethernets.*.nameservers":             {isMapping},
	"network.ethernets.*.nameservers.addresses":   {isList},
	"network.ethernets.*.nameservers.addresses[]": {isText},
	"network.ethernets.*.nameservers.search":      {isList},
	"network.ethernets.*.nameservers.search[]":    {isText},
	"network.ethernets.*.set-name":                {isText},
	"network.ethernets.*.mtu":                     {isNumber},
	"ssh":                                         {isMapping},
	"ssh.install-server":                          {isBoolean},
	"ssh.allow-pw":                                {isBoolean},
	"ssh.authorized-keys":                         {isList},
	"user-data":                                   {isMapping},
	"user-data.disable_root":                      {isBoolean},
	"user-data.users":                             {isList},
	"storage":                                     {isMapping},
	"storage.swap":                                {isMapping},
	"storage.swap.size":                           {isNumber, isText},
	"storage.config":                              {isList},
	"storage.config[]":                            {isMapping},
	"storage.config[].type":                       {isText},
	"storage.config[].id":                         {isText},
	"storage.config[].match":                      {isMapping},
	"storage.config[].match.path":                 {isText},
	"storage.config[].ptable":                     {isText},
	"storage.config[].wipe":                       {isText},
	"storage.config[].device":                     {isText},
	"storage.config[].number":                     {isNumber},
	"storage.config[].size":                       {isText, isNumber},
	"storage.config[].flag":                       {isText},
	"storage.config[].grub_device":                {isBoolean},
	"storage.config[].volume":                     {isText},
	"storage.config[].fstype":                     {isText},
	"storage.config[].path":                       {isText},
	"storage.config[].options":                    {isText},
	"storage.config[].preserve":                   {isBoolean},
	"packages":                                    {isList},
	"packages[]":                                  {isText},
	"shutdown":                                    {isText},
	"updates":                                     {isText},
	"apt":                                         {isMapping},
	"apt.geoip":                                   {isBoolean},
	"apt.preserve_sources_list":                   {isBoolean},
	"apt.fallback":                                {isText},
	"kernel":                                      {isMapping},
	"kernel.package":                              {isText},
	"kernel.flavor":                               {isText},
	"codecs":                                      {isMapping},
	"codecs.install":                              {isBoolean},
	"drivers":                                     {isMapping},
	"drivers.install":                             {isBoolean},
	"oem":                                         {isMapping},
	"oem.install":                                 {isBoolean, isText},
	"kernel-crash-dumps":                          {isMapping},
	"kernel-crash-dumps.enabled":                  {isBoolean, isNull},
	"identity":                                    {isMapping},
}

// choices are the only values of some keys.
var choices = map[string][]string{
	"shutdown": {"reboot", "poweroff"}, "updates": {"security", "all"}, "apt.fallback": {"abort", "continue-anyway", "offline-install"}, "oem.install": {"true", "false", "auto"}, "network.version": {"2"},
}

// parents are mappings with a key that they must have.
var parents = map[string]string{"network": "version", "keyboard": "layout", "oem": "install", "kernel-crash-dumps": "enabled"}

// cloudConfig matches the first line by which cloud-init knows the format. #cloud-config-archive is another one.
var cloudConfig = regexp.MustCompile(`(?i)^\s*#cloud-config([^-\n].*)?\n`)

// CheckAutoinstall accepts only supported keys of the right type, each once, without an account, an SSH server or swap, and with a single disk that an early
// command selects. The answers stand below the key autoinstall of user data for cloud-init, or in a file for the installation medium, where the key is
// optional.
func CheckAutoinstall(text []byte) error {
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	var root, second yaml.Node
	if err := decoder.Decode(&root); err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("invalid YAML: %w", err)
	}
	if root.Kind != yaml.DocumentNode || root.Content[0].Kind != yaml.MappingNode {
		return errors.New("not a YAML mapping")
	}
	if err := decoder.Decode(&second); !errors.Is(err, io.EOF) {
		return errors.New("more than one YAML document: remove the line --- between them")
	}
	a := &autoinstall{top: "autoinstall"}
	answers := root.Content[0]
	if below := at(answers, "autoinstall"); below != nil {
		for i := 0; i < len(answers.Content); i += 2 {
			if key := answers.Content[i]; key.Value != "autoinstall" {
				a.bad(key, key.Value, "unsupported key beside autoinstall")
			} else if answers.Content[i+1] != below {
				a.bad(key, key.Value, "duplicate key")
			}
		}
		answers = below
	} else if cloudConfig.Match(text) {
		return errors.New("autoinstall is missing: cloud-init passes only what is below that key to the installer")
	} else {
		a.top = ""
	}
	if answers.Kind != yaml.MappingNode {
		a.bad(answers, a.top, "must be a mapping")
		return report(a.wrong)
	}
	a.walk(a.top, "", answers)
	a.required(answers)
	return report(a.wrong)
}

type autoinstall struct {
	top   string // the path of the answers
	wrong []error
}

func (a *autoinstall) bad(n *yaml.Node, path, format string, args ...any) {
	a.wrong = append(a.wrong, fmt.Errorf("line %d: %s: "+format, append([]any{n.Line, path}, args...)...))
}

// required checks what an unattended, secure installation needs.
func (a *autoinstall) required(answers *yaml.Node) {
	for _, want := range []struct{ path, value string }{{"version", "1"}, {"ssh.install-server", "false"}, {"storage.swap.size", "0"}} {
		n := at(answers, want.path)
		if n == nil {
			a.bad(answers, join(a.top, want.path), "must be %s, and is missing", want.value)
		} else if got := value(n); got != want.value {
			a.bad(n, join(a.top, want.path), "must be %s, not %q", want.value, got)
		}
	}
	for _, path := range []string{"late-commands", "early-commands", "storage.config", "user-data"} {
		if at(answers, path) == nil {
			a.bad(answers, join(a.top, path), "missing")
		}
	}
}

// walk checks a value and those in it. pattern is its path as in keys.
func (a *autoinstall) walk(path, pattern string, n *yaml.Node) {
	if n.Kind == yaml.AliasNode || n.Anchor != "" {
		a.bad(n, path, "unsupported YAML alias")
		return
	}
	if want, ok := keys[pattern]; ok && !slices.Contains(want, typeOf(n)) {
		a.bad(n, path, "must be %s, not %s%s", strings.Join(want, " or "), typeOf(n), example(path, want, n))
		return
	}
	if pattern == "identity" {
		a.bad(n, path, "creates an account: use user-data with disable_root and no users instead")
		return
	}
	switch n.Kind {
	case yaml.MappingNode:
		seen := map[string]bool{}
		for i := 0; i+1 < len(n.Content); i += 2 {
			key := n.Content[i].Value
			under, asPattern := join(path, key), join(pattern, key)
			if pattern == "network.ethernets" {
				asPattern = join(pattern, "*")
			} else if _, ok := keys[asPattern]; !ok {
				a.bad(n.Content[i], under, "unsupported key")
				continue
			}
			if seen[key] {
				a.bad(n.Content[i], under, "duplicate key")
			}
			seen[key] = true
			a.walk(under, asPattern, n.Content[i+1])
		}
	case yaml.SequenceNode:
		if _, ok := keys[pattern+"[]"]; ok {
			for i, item := range n.Content {
				a.walk(fmt.Sprintf("%s[%d]", path, i), pattern+"[]", item)
			}
		}
	}
	a.value(path, pattern, n)
}

// example shows how to write a text as the list that the installer wants.
func example(path string, want []string, n *yaml.Node) string {
	if want[0] != isList || n.Kind != yaml.ScalarNode || len(n.Value) > 40 || strings.ContainsAny(n.Value, "\n[]{},#:'\"") {
		return ""
	}
	return fmt.Sprintf(": write %s: [%s]", path[strings.LastIndexByte(path, '.')+1:], n.Value)
}

// value checks keys that only allow certain values.
func (a *autoinstall) value(path, pattern string, n *yaml.Node) {
	if want := choices[pattern]; want != nil && !slices.Contains(want, value(n)) {
		a.bad(n, path, "must be %s, not %q", strings.Join(want, " or "), value(n))
	}
	if key := parents[pattern]; key != "" && at(n, key) == nil {
		a.bad(n, join(path, key), "missing")
	}
	switch pattern {
	case "user-data.users", "interactive-sections", "ssh.authorized-keys":
		if len(n.Content) > 0 {
			a.bad(n, path, "must be an empty list")
		}
	case "user-data.disable_root":
		if value(n) != "true" {
			a.bad(n, path, "must be true")
		}
	case "ssh.allow-pw":
		if value(n) != "false" {
			a.bad(n, path, "must be false")
		}
	case "packages[]", "kernel.package":
		if err := checkDebianPackage(n.Value); err != nil {
			a.bad(n, path, "%w", err)
		}
	case "storage.config[]":
		if scalar(n, "type") == "disk" && scalar(n, "match.path") != diskMark {
			a.bad(n, path, "a disk must be selected with match: {path: %s}, which the early command replaces with the device", diskMark)
		}
		if t := scalar(n, "type"); !slices.Contains([]string{"disk", "partition", "format", "mount"}, t) {
			a.bad(n, path, "unsupported type %q", t)
		}
		if f := scalar(n, "fstype"); f == "swap" {
			a.bad(n, path, "swap is not allowed")
		}
	case "proxy":
		if err := checkURL(n.Value, "https", "http"); err != nil && typeOf(n) != isNull {
			a.bad(n, path, "%w", err)
		}
	}
}

func join(path, key string) string {
	if path == "" {
		return key
	}
	return path + "." + key
}

// at returns the value at a path, nil if there is none.
func at(n *yaml.Node, path string) *yaml.Node {
	for key := range strings.SplitSeq(path, ".") {
		if n == nil || n.Kind != yaml.MappingNode {
			return nil
		}
		var next *yaml.Node
		for i := 0; i+1 < len(n.Content); i += 2 {
			if n.Content[i].Value == key {
				next = n.Content[i+1]
			}
		}
		n = next
	}
	return n
}

func scalar(n *yaml.Node, path string) string {
	if found := at(n, path); found != nil && found.Kind == yaml.ScalarNode {
		return found.Value
	}
	return ""
}

// Cloud-init and Subiquity read YAML 1.1, in which yes is true, and a MAC address can be a number.
var (
	yes         = regexp.MustCompile(`^(yes|Yes|YES|on|On|ON|true|True|TRUE)$`)
	no          = regexp.MustCompile(`^(no|No|NO|off|Off|OFF|false|False|FALSE)$`)
	sexagesimal = regexp.MustCompile(`^[-+]?[1-9][0-9_]*(:[0-5]?[0-9])+$`)
)

// typeOf returns the type of a value in YAML 1.1.
func typeOf(n *yaml.Node) string {
	switch n.Kind {
	case yaml.MappingNode:
		return isMapping
	case yaml.SequenceNode:
		return isList
	}
	if n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle|yaml.LiteralStyle|yaml.FoldedStyle) != 0 {
		return isText
	}
	switch tag := n.ShortTag(); {
	case n.Style&yaml.TaggedStyle == 0 && (yes.MatchString(n.Value) || no.MatchString(n.Value)), tag == "!!bool":
		return isBoolean
	case tag == "!!int", tag == "!!float", n.Style&yaml.TaggedStyle == 0 && sexagesimal.MatchString(n.Value):
		return isNumber
	case tag == "!!null":
		return isNull
	case tag == "!!str":
		return isText
	default:
		return "a " + strings.TrimPrefix(tag, "!!") // such as timestamp
	}
}

// value returns a scalar in its usual spelling.
func value(n *yaml.Node) string {
	if typeOf(n) == isBoolean {
		if yes.MatchString(n.Value) {
			return "true"
		}
		return "false"
	}
	return n.Value
}
