package listener

import "testing"

func TestLogShowsOnlyTheNamesOfCredentials(t *testing.T) {
	for parameters, want := range map[string]string{
		`{"forget": true}`: `{"forget": true}`,
		`{"credentials":{"values":{"a":"MTIzNA=="},"restore":["b"]},"forget":true}`: `{"credentials":["a","b"],"forget":true}`,
		`{"Credentials":"1234"}`:                  `{"Credentials":null}`,
		`{"credentials":"1234","credentials":{}}`: `{"credentials":null}`,
	} {
		if got := withoutCredentials([]byte(parameters)); got != want {
			t.Errorf("%s is logged as %s, want %s", parameters, got, want)
		}
	}
}
