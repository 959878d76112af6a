package telemetry

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// healthQuery has the query parameters of Vault's sys/health, which load balancers set.
type healthQuery struct {
	ok    map[string]bool // standbyok and perfstandbyok, if set
	codes map[string]int  // the parameters that override a status code
}

// parseHealthQuery parses a query. It rejects unknown and repeated parameters, which Vault ignores: with a typo in its configuration a
// load balancer would route traffic by the wrong status code. The error joins all mistakes.
func parseHealthQuery(raw string) (healthQuery, error) {
	q := healthQuery{map[string]bool{}, map[string]int{}}
	values, err := url.ParseQuery(raw)
	if err != nil {
		return q, fmt.Errorf("cannot parse the query: %w", err)
	}
	var mistakes []error
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if len(values[name]) > 1 {
			mistakes = append(mistakes, fmt.Errorf("%s: set more than once", name))
			continue
		}
		if err := q.set(name, values[name][0]); err != nil {
			mistakes = append(mistakes, err)
		}
	}
	return q, errors.Join(mistakes...)
}

func (q healthQuery) set(name, value string) error {
	for _, s := range healthStates {
		switch {
		case name == "":
		case name == s.okay:
			ok, err := strconv.ParseBool(cmp.Or(value, "false")) // as Vault reads an empty value
			if err != nil {
				return fmt.Errorf("%s: %q is not true or false", name, value)
			}
			q.ok[name] = ok
			return nil
		case name == s.parameter:
			code, err := strconv.Atoi(value)
			if err != nil || code < 200 || code > 599 {
				return fmt.Errorf("%s: %q is not a status code from 200 to 599", name, value)
			}
			if code < 300 && !s.servable {
				return fmt.Errorf("%s: %d is not allowed: a node that is %s cannot serve traffic; to check the machine itself use /livez", name, code, s.name)
			}
			q.codes[name] = code
			return nil
		}
	}
	return fmt.Errorf("unknown parameter %q (known: %s)", name, strings.Join(healthParameters(), ", "))
}

func healthParameters() []string {
	var names []string
	for _, s := range healthStates {
		if s.okay != "" {
			names = append(names, s.okay)
		}
		names = append(names, s.parameter)
	}
	return names
}

// code is the status code for a state. It is that of Vault, with one exception: without a parameter for it, a standby has the code of the
// active node. docs/reference/metrics.md#endpoints gives the reasons.
func (q healthQuery) code(s healthState) int {
	code, given := q.codes[s.parameter]
	if s.okay != "" {
		ok, set := q.ok[s.okay]
		if ok || !set && !given {
			return q.code(active)
		}
	}
	if given {
		return code
	}
	return s.code
}
