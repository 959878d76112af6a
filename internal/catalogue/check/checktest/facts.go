package checktest

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/catalogue/baseline"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/host/capture"
)

// Fact is one question to a host: a method of host.Host with its argument.
type Fact struct{ Method, Argument string }

func (f Fact) String() string { return f.Method + "(" + f.Argument + ")" }

// Answer is the result of reading a fact.
type Answer struct {
	Value any
	Err   error
}

// Facts checks a single control of a baseline, and returns what it read from the host.
func Facts(ctx context.Context, b *baseline.Baseline, c control.Control, h host.Host, stage control.Stage) (check.ControlResult, map[Fact]Answer) {
	var mu sync.Mutex
	read := map[Fact]Answer{}
	r := check.One(ctx, b, c, capture.Tapped(h, func(method, argument string, value any, err error) (any, error) {
		mu.Lock()
		defer mu.Unlock()
		read[Fact{method, argument}] = Answer{value, err}
		return value, err
	}), stage)
	return r, read
}

// Replace is a host that answers as h does, but for some facts.
func Replace(h host.Host, answers map[Fact]Answer) host.Host {
	return capture.Tapped(h, func(method, argument string, value any, err error) (any, error) {
		if a, ok := answers[Fact{method, argument}]; ok {
			return a.Value, a.Err
		}
		return value, err
	})
}

// SortedFacts lists facts by method and argument.
func SortedFacts(facts map[Fact]Answer) []Fact {
	var out []Fact
	for f := range facts {
		out = append(out, f)
	}
	slices.SortFunc(out, func(a, b Fact) int {
		return cmp.Or(strings.Compare(a.Method, b.Method), strings.Compare(a.Argument, b.Argument))
	})
	return out
}
