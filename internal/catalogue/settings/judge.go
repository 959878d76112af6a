package settings

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/agext/levenshtein"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/server"
	"github.com/strongroom/strongroom/internal/vault/config"
)

// Image is what settings are checked against.
type Image struct {
	Server string // "vault", "openbao"
	// Parameters are those of the bake. If they are nil, the image is unknown and no parameter bounds a value.
	Parameters map[string]string
	// Own are values that node.hcl gives to settings of ours, such as api_addr. A line that repeats one is harmless.
	Own map[string]string
}

// Default returns the value that a setting has without a server block; empty: the server's own default.
func (i Image) Default(s Setting) string {
	if name, isParameter := strings.CutPrefix(s.Default, "$"); isParameter {
		return i.Parameters[name]
	}
	return s.Default
}

// Problem is a reason to refuse a setting. It never contains a value that may be a secret.
type Problem struct {
	Name  string // of the setting
	Line  int
	Topic Topic
	Text  string // a sentence that starts with the name
	Hint  string
	// Parameter is the parameter of the bake that would allow the setting if it had the value Needs; empty: none does.
	Parameter, Needs string
}

// needs is the error of a value that another parameter of the bake would allow.
type needs struct{ parameter, value, problem string }

func (n *needs) Error() string { return n.problem }

// Verdict is what happens to one setting.
type Verdict struct {
	Setting Setting
	// Values are the values as the server gets them: a list has several.
	Values []string
	// Harmless means that the line says what the node does anyway. It is accepted, and not passed on.
	Harmless bool
	Problem  *Problem // nil: accepted
}

// Evaluate checks one setting, whose name is in lower case: "listener.tcp.max_request_size". The rules that relate several
// settings are in [Image.Read].
func (i Image) Evaluate(name string, values []string) Verdict {
	v := Verdict{Setting: Find(i.Server, name)}
	var err error
	switch s := v.Setting; s.Class {
	case Ours, Unsafe:
		if v.Harmless = i.harmless(s, name, values); !v.Harmless {
			err = refusal(s)
		}
	case Unknown:
		if err = i.allowsUnknown(name); err == nil {
			v.Values, err = i.read(anyText.list(), values)
		}
	default:
		v.Values, v.Harmless, err = i.bounded(s, name, values)
	}
	if err != nil {
		v.Problem = i.problem(v.Setting, name, err)
	}
	return v
}

func refusal(s Setting) error {
	if s.Class == Ours {
		return hints.With(errors.New("is set by the node"), s.Instead)
	}
	return hints.With(errors.New("is unsafe: "+s.Why), s.Instead+"; no parameter allows it")
}

func (i Image) problem(s Setting, name string, err error) *Problem {
	p := &Problem{Name: name, Topic: s.Topic, Text: name + " " + hints.Line(err), Hint: hints.Of(err)}
	if errors.Is(err, errInvalid) {
		p.Hint = "write " + cmp.Or(s.Type.Values, anyText.Values)
	}
	if n, ok := errors.AsType[*needs](err); ok {
		p.Parameter, p.Needs = n.parameter, n.value
		p.Hint = fmt.Sprintf("to allow it, bake the image with the parameter %s = %q", n.parameter, n.value)
		if meant := similar(i.Server, name); s.Class == Unknown && meant != "" {
			p.Hint = meant + " Otherwise, " + p.Hint
		}
	}
	return p
}

// harmless reports whether a refused setting is empty, or has the value that the node gives it anyway.
func (i Image) harmless(s Setting, name string, values []string) bool {
	if len(values) > 1 || strings.Count(name, ".") > strings.Count(s.Name, ".") {
		return false
	}
	value, want := strings.Join(values, ""), cmp.Or(i.Own[name], s.Harmless)
	switch name {
	case "disable_mlock":
		if i.Parameters == nil {
			return true
		}
		want = fmt.Sprint(i.Parameters["memory_lock"] != "on")
	case Listener + ".cluster_address":
		if address, err := listenAddress.read(i, value); err == nil {
			at := netip.MustParseAddrPort(address)
			return at.Addr().IsUnspecified() && fmt.Sprint(at.Port()) == cmp.Or(i.Parameters["cluster_port"], fmt.Sprint(at.Port()))
		}
	}
	if product, err := server.Find(i.Server); err == nil && strings.Contains(want, "$") {
		want = os.Expand(want, func(name string) string { return product.Variables()[name] })
	}
	if want == "true" || want == "false" {
		return config.Same(want, strings.ToLower(value))
	}
	return value == "" || strings.TrimSuffix(value, "/") == want
}

func (i Image) allowsUnknown(name string) error {
	allowed := strings.Fields(i.Parameters[Extra])
	if slices.Contains(allowed, name) || slices.Contains(allowed, AnyExtra) {
		return nil
	}
	problem := "is unknown"
	for _, other := range server.Products {
		if Find(other.ID, name).Class != Unknown {
			problem = "is a setting of " + other.Name + " only"
		}
	}
	return &needs{Extra, strings.Join(append(allowed, name), " "), problem}
}

// similar returns a question about the setting that an unknown name may mean, or "".
func similar(server, name string) string {
	block, key := split(name)
	meant, least := "", min(3, len(key)/2)
	for _, s := range Table() {
		otherBlock, other := split(s.Name)
		if s.Only != "" && s.Only != server || len(key) > 2*len(other) {
			continue
		}
		if other == key {
			return "did you mean " + s.Name + "?"
		}
		if strings.Count(block, ".") == strings.Count(otherBlock, ".") && matches(otherBlock, block) {
			if distance := levenshtein.Distance(key, other, nil); distance < least {
				meant, least = "did you mean "+other+"?", distance
			}
		}
	}
	return meant
}

// split returns the block of a name and its last element.
func split(name string) (block, key string) {
	end := strings.LastIndexByte(name, '.')
	return name[:max(end, 0)], name[end+1:]
}

// bounded checks a setting that is passed on.
func (i Image) bounded(s Setting, name string, written []string) (values []string, harmless bool, err error) {
	// Templates of configurations write an empty text for an option that is not used, and the server reads it as none.
	if _, err := s.Type.read(i, ""); strings.Join(written, "") == "" && (err != nil || s.Type.Reference) {
		return nil, true, nil
	}
	if values, err = i.read(s.Type, written); err != nil {
		return nil, false, err
	}
	if block, header := split(name); strings.HasPrefix(name, Headers+".") {
		_, status := split(block)
		if problem, hint := checkHeader(status, header, values); problem != "" {
			return nil, false, hints.With(errors.New(problem), hint)
		}
	}
	value := strings.Join(values, ",")
	return values, false, cmp.Or(i.within(value, s.AtMost, 1), i.within(value, s.AtLeast, -1))
}

func (i Image) read(t Type, written []string) ([]string, error) {
	if t.Commas {
		written = strings.Split(strings.Join(written, ","), ",")
	} else if !t.List && len(written) != 1 {
		return nil, errInvalid
	}
	var values []string
	for _, text := range written {
		if text = strings.TrimSpace(text); text == "" && t.Commas {
			continue
		}
		value, err := t.read(i, text)
		if err != nil {
			return nil, err
		}
		values = append(values, value)
	}
	if t.Commas && len(values) == 0 {
		return nil, errInvalid
	}
	return values, nil
}

// within compares a value with a parameter, which is a maximum if side is 1 and a minimum if it is -1.
func (i Image) within(value, parameter string, side int) error {
	bound := i.Parameters[parameter]
	if bound == "" || compare(value, bound) != side {
		return nil
	}
	allowing := value
	if seconds, ok := config.Amount(value); ok && strings.ContainsAny(value, "hms") {
		allowing = durationText(seconds)
	}
	word := map[int]string{1: "most", -1: "least"}[side]
	return &needs{parameter, allowing, fmt.Sprintf("is %s, and the image allows at %s %s", value, word, bound)}
}

// compare orders two numbers, durations or TLS versions.
func compare(a, b string) int {
	x, _ := config.Amount(strings.TrimPrefix(a, "tls"))
	y, _ := config.Amount(strings.TrimPrefix(b, "tls"))
	return cmp.Compare(x, y)
}
