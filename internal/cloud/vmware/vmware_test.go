package vmware

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud"
	"github.com/strongroom/strongroom/internal/testkit/benchtest"
)

// simulated is the hypervisor's side of the protocol. It spells the numbers out, to check the constants.
type simulated struct {
	values         map[string]string
	open           bool
	size           uint32
	request, reply []byte
	calls, failAt  int
}

func (s *simulated) call(r *registers) {
	step, valid := r.cx>>16, r.ax == 0x564d5868 && r.cx&0xffff == 0x1e && r.dx&0xffff == 0x5658
	if step == 0 {
		valid = valid && !s.open && r.bx == 0xc9435052
	} else {
		valid = valid && s.open && r.dx>>16 == 3 && r.si == 11 && r.di == 12
	}
	if s.calls++; !valid || s.calls == s.failAt && step != 6 {
		r.cx = 0x10 << 16
		return
	}
	r.cx = 1 << 16
	switch step {
	case 0:
		s.open, r.dx, r.si, r.di = true, 3<<16, 11, 12
	case 1:
		s.size, s.request = r.bx, nil
	case 2:
		s.request = binary.LittleEndian.AppendUint32(s.request, r.bx)
	case 3:
		s.reply = []byte("0 No value found")
		request := string(s.request[:min(int(s.size), len(s.request))])
		if value, set := s.values[strings.TrimPrefix(request, "info-get guestinfo.")]; set {
			s.reply = []byte("1 " + value)
		}
		r.cx, r.bx = 3<<16, uint32(len(s.reply))
		s.reply = append(s.reply, "???"...)
	case 4:
		r.bx, s.reply = binary.LittleEndian.Uint32(s.reply), s.reply[4:]
	case 6:
		s.open = false
	}
}

func environment(properties string) string {
	return `<?xml version="1.0" encoding="UTF-8"?>
<Environment xmlns="http://schemas.dmtf.org/ovf/environment/1" xmlns:oe="http://schemas.dmtf.org/ovf/environment/1">
<PropertySection>` + properties + `</PropertySection>
<Entity oe:id="other"><PropertySection>` + property("userdata", "of another machine") + `</PropertySection></Entity>
</Environment>`
}

func property(key, value string) string {
	return fmt.Sprintf(`<Property oe:key="guestinfo.%s" oe:value="%s"/>`, key, value)
}

func TestReadsKeysAndProperties(t *testing.T) {
	metadata := base64.StdEncoding.EncodeToString([]byte("local-hostname: vault-1"))
	s := &simulated{values: map[string]string{
		"ovfEnv": environment(property("strongroom.node.hcl", "a = &quot;b&quot;") + property("strongroom.seed", "") +
			property("token", "older") + property("token.encoding", "base64")),
		"token": "abcd", "key": "a2V5", "key.encoding": "base64", "metadata": metadata,
	}}
	seed, err := read(s.call, []string{"token", "key", "unset"})
	want := map[string][]byte{
		"node.hcl": []byte(`a = "b"`), "token": []byte("abcd"), "key": []byte("key"), "meta-data": []byte(metadata),
	}
	if diff := cmp.Diff(want, seed.Files); err != nil || diff != "" || s.open {
		t.Fatalf("%v, channel left open: %t\n%s", err, s.open, diff)
	}
	if n, err := seed.Network(); err != nil || n.Hostname != "vault-1" {
		t.Errorf("network %+v, %v", n, err)
	}
}

func TestInterruptedRequestIsRepeated(t *testing.T) {
	for at := range 20 {
		s := &simulated{values: map[string]string{"a": "a longer value"}, failAt: at}
		if got, err := hypervisor(s.call).get("guestinfo.a"); err != nil || string(got) != "a longer value" {
			t.Errorf("interrupted at call %d: %q, %v", at, got, err)
		}
	}
}

func TestReportsWhatCannotBeRead(t *testing.T) {
	with := func(values map[string]string) hypervisor { return (&simulated{values: values}).call }
	for want, h := range map[string]hypervisor{
		"not found":          with(nil),
		"guestinfo.ovfEnv: ": with(map[string]string{"ovfEnv": "<a"}),
		"unknown encoding":   with(map[string]string{"userdata": "a", "userdata.encoding": "hex"}),
		"larger than 1 MiB":  with(map[string]string{"userdata": strings.Repeat("a", maxReply)}),
		"does not answer":    func(*registers) { panic("a fault") },
	} {
		if _, err := read(h, nil); err == nil || !strings.Contains(hints.Render(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if _, err := Provider().Channel.Read(&cloud.Machine{Root: t.TempDir()}, nil); !errors.Is(err, cloud.ErrNotFound) {
		t.Errorf("on another platform: %v", err)
	}
}

func FuzzEnvironment(f *testing.F) {
	f.Add(environment(property("metadata", "YTogMQ==") + property("metadata.encoding", "b64")))
	f.Fuzz(func(t *testing.T, document string) {
		s := &simulated{values: map[string]string{"ovfEnv": document}}
		if seed, err := read(s.call, nil); s.open || err == nil && len(seed.Files) == 0 {
			t.Errorf("channel left open: %t, files %q", s.open, seed.Files)
		}
	})
}

func BenchmarkEnvironment(b *testing.B) {
	benchtest.Growth(b, "read %d OVF properties", 20, func(b *testing.B, size int) func() {
		document := []byte(environment(strings.Repeat(property("a", strings.Repeat("b", 1000)), size)))
		return func() {
			if _, err := ovfProperties(document); err != nil {
				b.Fatal(err)
			}
		}
	})
}
