package baseline

import (
	"strings"
	"testing"
)

func TestParameterIsRefusedWithoutThoseThatItRequires(t *testing.T) {
	all := []Parameter{{Name: "a", Default: "off", Requires: []string{"b", "c"}}, {Name: "b", Default: "off"}, {Name: "c"}}
	for _, values := range []map[string]string{{"a": "off", "b": "off"}, {"a": "on", "b": "on", "c": "key"}} {
		if err := checkRequired(all, values); err != nil {
			t.Errorf("%v: %v", values, err)
		}
	}
	err := checkRequired(all, map[string]string{"a": "on", "b": "on"})
	if err == nil || !strings.Contains(err.Error(), `parameter a: "on" requires c`) {
		t.Errorf("got %v, want the name of the missing parameter", err)
	}
}
