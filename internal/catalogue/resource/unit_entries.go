package resource

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/unitfile"
)

// collects reports whether each assignment of a setting adds entries, which are no plain words.
func collects(setting string) bool {
	return slices.Contains([]string{"Environment", "EnvironmentFile", "LoadCredential", "LoadCredentialEncrypted"}, setting) || isCommand(setting)
}

func isCommand(setting string) bool {
	return slices.Contains([]string{"ExecCondition", "ExecStartPre", "ExecStart", "ExecStartPost", "ExecReload", "ExecStop", "ExecStopPost"}, setting)
}

// settingEntries returns the entries of an assignment. A command is without its prefixes and quotes.
func settingEntries(setting, value string) []string {
	switch {
	case value == "":
		return nil
	case setting == "Environment":
		return unitfile.Words(value)
	case isCommand(setting):
		return []string{strings.Join(unitfile.Words(strings.TrimLeft(value, "-:+!|")), " ")}
	}
	return []string{value}
}

// entriesInFiles returns the entries of a unit. Of several values for a variable the last one counts.
func entriesInFiles(u unitfile.Unit, section, setting string) []string {
	var out []string
	for _, a := range u.Assignments(section, setting) {
		for _, entry := range settingEntries(setting, a.Value) {
			if name, _, ok := strings.Cut(entry, "="); ok && setting == "Environment" {
				out = slices.DeleteFunc(out, func(other string) bool { return strings.HasPrefix(other, name+"=") })
			}
			out = append(out, entry)
		}
	}
	return out
}

// hasEntries reports whether a D-Bus property contains all entries of a value.
func hasEntries(setting, want, property string) bool {
	wanted := settingEntries(setting, want)
	if setting == "Environment" { // a list of texts, joined by blanks
		return !slices.ContainsFunc(wanted, func(w string) bool { return !strings.Contains(" "+property+" ", " "+w+" ") })
	}
	have, err := busEntries(setting, property)
	return err == nil && containsAll(have, wanted)
}

func containsAll(have, want []string) bool {
	return !slices.ContainsFunc(want, func(w string) bool { return !slices.Contains(have, w) })
}

// busEntries returns the entries of a property as in a unit file.
func busEntries(setting, property string) ([]string, error) {
	if isCommand(setting) {
		return commandsOf(property)
	}
	var list [][]any
	if err := json.Unmarshal([]byte(property), &list); err != nil {
		return nil, err
	}
	var out []string
	for _, entry := range list {
		if len(entry) != 2 {
			return nil, errors.New("unexpected value")
		}
		switch second := entry[1].(type) {
		case bool: // a file that may be absent
			out = append(out, map[bool]string{true: "-"}[second]+fmt.Sprint(entry[0]))
		default:
			out = append(out, fmt.Sprintf("%v:%v", entry[0], second))
		}
	}
	return out, nil
}
