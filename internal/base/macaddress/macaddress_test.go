package macaddress

import (
	"fmt"
	"net"
	"strings"
	"testing"
)

func TestSpellingsOfVendors(t *testing.T) {
	for _, text := range []string{"3c:ec:ef:1a:0b:02", "3C-EC-EF-1A-0B-02", "3cec.ef1a.0b02", "3cec-ef1a-0b02", "3cecef-1a0b02",
		"3cecef:1a0b02", "3CECEF1A0B02", "0x3cecef1a0b02", "3C EC EF 1A 0B 02", "3c:ec:ef:1a:b:2"} {
		if got, err := Parse(text); got.String() != "3c:ec:ef:1a:0b:02" {
			t.Errorf("%s: got %s, %v", text, got, err)
		}
	}
}

func TestRefusalsGiveTheirReason(t *testing.T) {
	for text, want := range map[string]string{
		"":                        "0 hexadecimal digits",
		"3c:ec:ef:1a:0b":          "10 hexadecimal digits",
		"3c:ec:ef:ff:fe:1a:0b:02": "16 hexadecimal digits",
		"3c:ec:ef:1a:Ob:02":       "other characters",
		"3c:ec:ef1:a0b:02":        "differ in length",
		"ff:ff:ff:ff:ff:ff":       "multicast",
		"0000.0000.0000":          "zero",
	} {
		if _, err := Parse(text); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func FuzzParseAgreesWithTheStandardLibrary(f *testing.F) {
	f.Add("3cec.ef1a.0b02")
	f.Fuzz(func(t *testing.T, text string) {
		got, err := Parse(text)
		want, unknown := net.ParseMAC(text)
		if err == nil && unknown == nil && got.String() != want.String() {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}
