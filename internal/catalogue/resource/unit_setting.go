package resource

import (
	"math/big"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazy"
)

// Settings of units with several values, by what a further value means for the host.
var (
	// stricter with each value, or only ordered: more of them are allowed.
	growing = []string{"Requires", "Wants", "After", "Before", "RequiredBy", "BindsTo", "PartOf", "Upholds", "Requisite", "Conflicts", "OnFailure",
		"OnSuccess", "RequiresMountsFor", "UnsetEnvironment", "StateDirectory", "CacheDirectory", "LogsDirectory", "RuntimeDirectory", "ReadOnlyPaths", "InaccessiblePaths", "NoExecPaths"}
	// less strict with each value: none may be added.
	exact = []string{"ReadWritePaths", "ExecPaths", "SystemCallArchitectures", "RestrictAddressFamilies", "SupplementaryGroups", "PassEnvironment"}
)

// sameProperty compares the value of a setting in a unit file with that of the D-Bus property (see host.Unit).
func sameProperty(name, want, got string) bool {
	switch {
	case collects(name):
		return hasEntries(name, want, got)
	case slices.Contains(growing, name):
		// Additional values are allowed: systemd adds default dependencies, and more restricted paths are stricter.
		return containsAll(strings.Fields(got), strings.Fields(want))
	case slices.Contains(exact, name):
		return sameWords(want, got)
	}
	switch name {
	case "CapabilityBoundingSet", "AmbientCapabilities":
		return sameWords(strings.ToLower(want), strings.ToLower(got))
	case "IPAddressAllow", "IPAddressDeny":
		return sameWords(addressRanges(want), addressRanges(got))
	case "SystemCallFilter":
		return sameSystemCallFilter(want, got)
	case "RestrictNamespaces":
		return sameWords(boolean(want), boolean(got))
	case "UMask", "StateDirectoryMode", "CacheDirectoryMode", "LogsDirectoryMode", "RuntimeDirectoryMode", "ConfigurationDirectoryMode":
		w, err := strconv.ParseUint(want, 8, 32)
		g, gotErr := strconv.ParseUint(got, 8, 32)
		return err == nil && gotErr == nil && w == g
	}
	if (got == "yes" || got == "no") && !isSize(name) {
		want = boolean(want)
	}
	return want == got
}

func isSize(setting string) bool {
	return strings.HasPrefix(setting, "Memory") && setting != "MemoryDenyWriteExecute" || strings.HasPrefix(setting, "Limit") || setting == "TasksMax"
}

// addressRanges writes addresses and systemd's names for some (systemd.resource-control(5), IPAddressAllow=) as ranges.
func addressRanges(list string) string {
	var out []string
	for word := range strings.FieldsSeq(list) {
		switch word {
		case "any":
			word = "0.0.0.0/0 ::/0"
		case "localhost":
			word = "127.0.0.0/8 ::1/128"
		case "link-local":
			word = "169.254.0.0/16 fe80::/64"
		case "multicast":
			word = "224.0.0.0/4 ff00::/8"
		default:
			if address, err := netip.ParseAddr(word); err == nil {
				word = netip.PrefixFrom(address, address.BitLen()).String()
			} else if prefix, err := netip.ParsePrefix(word); err == nil {
				word = prefix.Masked().String()
			}
		}
		out = append(out, word)
	}
	return strings.Join(out, " ")
}

// boolean normalises the spellings of booleans in unit files.
func boolean(v string) string {
	switch strings.ToLower(v) {
	case "1", "yes", "y", "true", "t", "on":
		return "yes"
	case "0", "no", "n", "false", "f", "off":
		return "no"
	}
	return v
}

// sameWords compares lists in any order. A deny list starts with "~".
func sameWords(a, b string) bool {
	as, aDenies := strings.CutPrefix(a, "~")
	bs, bDenies := strings.CutPrefix(b, "~")
	return aDenies == bDenies && slices.Equal(sortedWords(as), sortedWords(bs))
}

func sortedWords(s string) []string {
	list := strings.Fields(s)
	slices.Sort(list)
	return slices.Compact(list)
}

// busProperty returns the D-Bus property of a setting, and the value as D-Bus shows it: times in microseconds, sizes in bytes. Other values are
// unchanged.
func busProperty(setting, value string) (property, canonical string) {
	if stem, ok := strings.CutSuffix(setting, "Sec"); ok && !strings.HasSuffix(setting, "NSec") {
		micro, ok := timeSpan(value)
		if !ok {
			return stem + "USec", value
		}
		if micro == "0" && (strings.HasPrefix(stem, "Timeout") || strings.HasSuffix(stem, "Timeout") || stem == "RuntimeMax") {
			micro = "infinity" // 0 disables these
		}
		return stem + "USec", micro
	}
	if at := slices.Index(numbered[setting], strings.ToLower(value)); at >= 0 && value != "" {
		return setting, strconv.Itoa(at)
	}
	switch {
	case setting == "EnvironmentFile":
		return "EnvironmentFiles", value
	case setting == "LimitCPU" || setting == "LimitRTTIME":
		return setting, timeLimits(setting, value)
	case strings.HasPrefix(setting, "Limit") && strings.Contains(value, ":"):
		soft, hard, _ := strings.Cut(value, ":")
		return setting, byteSize(soft) + ":" + byteSize(hard)
	case setting == "CPUQuota":
		if percent, err := strconv.ParseFloat(strings.TrimSuffix(value, "%"), 64); err == nil && strings.HasSuffix(value, "%") {
			return "CPUQuotaPerSecUSec", strconv.FormatFloat(percent*10_000, 'f', 0, 64)
		}
		return "CPUQuotaPerSecUSec", value
	case isSize(setting):
		return setting, byteSize(value)
	case setting == "TimerSlackNSec":
		if micro, ok := timeSpan(value); ok && strings.Trim(value, "0123456789") != "" {
			return setting, micro + "000"
		}
	case setting == "Nice":
		return setting, strings.TrimPrefix(value, "+")
	case strings.HasSuffix(setting, "Directory") && strings.HasPrefix(value, "/"):
		return setting, path.Clean(value)
	case strings.HasSuffix(setting, "Signal"):
		if n := slices.Index(signals, value); n > 0 {
			return setting, strconv.Itoa(n)
		}
	}
	return setting, value
}

var (
	logLevels = []string{"emerg", "alert", "crit", "err", "warning", "notice", "info", "debug"}
	// signals are those of Linux, by number: other systems, on which a recording may be checked, have others.
	signals = []string{"", "SIGHUP", "SIGINT", "SIGQUIT", "SIGILL", "SIGTRAP", "SIGABRT", "SIGBUS", "SIGFPE", "SIGKILL", "SIGUSR1", "SIGSEGV",
		"SIGUSR2", "SIGPIPE", "SIGALRM", "SIGTERM", "SIGSTKFLT", "SIGCHLD", "SIGCONT", "SIGSTOP", "SIGTSTP", "SIGTTIN", "SIGTTOU", "SIGURG",
		"SIGXCPU", "SIGXFSZ", "SIGVTALRM", "SIGPROF", "SIGWINCH", "SIGIO", "SIGPWR", "SIGSYS"}
	// numbered are settings with names whose numbers D-Bus shows.
	numbered = map[string][]string{
		"LogLevelMax": logLevels, "SyslogLevel": logLevels,
		"SyslogFacility": {"kern", "user", "mail", "daemon", "auth", "syslog", "lpr", "news", "uucp", "cron", "authpriv", "ftp", "", "", "", "",
			"local0", "local1", "local2", "local3", "local4", "local5", "local6", "local7"},
		"IOSchedulingClass":   {"none", "realtime", "best-effort", "idle"},
		"CPUSchedulingPolicy": {"other", "fifo", "rr", "batch", "", "idle"},
		"CPUWeight":           {"idle"}, "StartupCPUWeight": {"idle"},
	}
)

// timeLimits converts the limits that are times: D-Bus shows LimitCPU= in seconds, rounded up, and LimitRTTIME= in microseconds.
func timeLimits(setting, value string) string {
	limits := strings.Split(value, ":")
	for i, limit := range limits {
		if _, err := strconv.ParseUint(limit, 10, 64); err == nil {
			continue // in the unit of the limit
		}
		text, _ := timeSpan(limit)
		micro, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			continue
		}
		if setting == "LimitCPU" {
			micro = (micro + 999_999) / 1_000_000
		}
		limits[i] = strconv.FormatUint(micro, 10)
	}
	return strings.Join(limits, ":")
}

var (
	sizeText = lazy.Regexp(`^([0-9]+(?:\.[0-9]+)?)\s*([KMGTPE])B?$`)
	timeText = lazy.Regexp(`([0-9]+(?:\.[0-9]+)?)\s*([a-zµμM]*)\s*`)
)

// byteSize converts a size such as 2G, to the base 1024, to bytes.
func byteSize(v string) string {
	m := sizeText().FindStringSubmatch(v)
	if m == nil {
		return v
	}
	number, ok := new(big.Rat).SetString(m[1])
	if !ok {
		return v
	}
	shift := 10 * uint(strings.Index("KMGTPE", m[2])+1)
	number.Mul(number, new(big.Rat).SetInt(new(big.Int).Lsh(big.NewInt(1), shift)))
	return new(big.Int).Quo(number.Num(), number.Denom()).String()
}

// timeUnits are those of systemd.time(7), in microseconds.
var timeUnits = map[string]int64{
	"usec": 1, "us": 1, "µs": 1, "μs": 1,
	"msec": 1000, "ms": 1000,
	"": second, "seconds": second, "second": second, "sec": second, "s": second,
	"minutes": 60 * second, "minute": 60 * second, "min": 60 * second, "m": 60 * second,
	"hours": 3600 * second, "hour": 3600 * second, "hr": 3600 * second, "h": 3600 * second,
	"days": day, "day": day, "d": day,
	"weeks": 7 * day, "week": 7 * day, "w": 7 * day,
	"months": 2629800 * second, "month": 2629800 * second, "M": 2629800 * second,
	"years": 31557600 * second, "year": 31557600 * second, "y": 31557600 * second,
}

const (
	second = 1_000_000
	day    = 86400 * second
)

// timeSpan converts a time span such as "1min 30s" to microseconds.
func timeSpan(v string) (string, bool) {
	if v == "infinity" {
		return v, true
	}
	total, read := big.NewRat(0, 1), 0
	for _, m := range timeText().FindAllStringSubmatchIndex(v, -1) {
		unit, known := timeUnits[v[m[4]:m[5]]]
		number, ok := new(big.Rat).SetString(v[m[2]:m[3]])
		if m[0] != read || !known || !ok {
			return "", false
		}
		total.Add(total, number.Mul(number, big.NewRat(unit, 1)))
		read = m[1]
	}
	return new(big.Int).Quo(total.Num(), total.Denom()).String(), read == len(v) && read > 0
}
