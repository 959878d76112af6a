package host

import (
	"bytes"
	"encoding/binary"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/godbus/dbus/v5"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

func readWithoutSignals(stream io.Reader) ([]byte, error) {
	return io.ReadAll(newWithoutSignals(struct {
		io.Reader
		io.WriteCloser
	}{Reader: stream}))
}

// busMessage returns a message whose header and body grow with size.
func busMessage(t testing.TB, kind dbus.Type, order binary.ByteOrder, size int) []byte {
	message := dbus.Message{Type: kind, Body: []any{strings.Repeat("l\x04\n", size)}, Headers: map[dbus.HeaderField]dbus.Variant{
		dbus.FieldPath:        dbus.MakeVariant(dbus.ObjectPath("/a" + strings.Repeat("a", size))),
		dbus.FieldInterface:   dbus.MakeVariant("a.b"),
		dbus.FieldMember:      dbus.MakeVariant("C"),
		dbus.FieldReplySerial: dbus.MakeVariant(uint32(1)),
		dbus.FieldErrorName:   dbus.MakeVariant("a.b"),
		dbus.FieldSignature:   dbus.MakeVariant(dbus.SignatureOf("")),
	}}
	var out bytes.Buffer
	must.NoError(t, message.EncodeTo(&out, order))
	return out.Bytes()
}

func TestOnlySignalsAreSkipped(t *testing.T) {
	const authentication = "REJECTED EXTERNAL\r\nOK 0123\r\n"
	stream, want := []byte(authentication), []byte(authentication)
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		for _, size := range []int{0, 1, 2, 3, 4, 5, 6, 7, 20000} {
			for _, kind := range []dbus.Type{dbus.TypeSignal, dbus.TypeSignal, dbus.TypeMethodReply, dbus.TypeError, dbus.TypeSignal} {
				message := busMessage(t, kind, order, size)
				stream = append(stream, message...)
				if kind != dbus.TypeSignal {
					want = append(want, message...)
				}
			}
		}
	}
	for name, in := range map[string]io.Reader{"at once": bytes.NewReader(stream), "byte by byte": iotest.OneByteReader(bytes.NewReader(stream))} {
		got, err := readWithoutSignals(in)
		if err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: %d bytes instead of %d, %v", name, len(got), len(want), err)
		}
	}
}

func FuzzWithoutSignals(f *testing.F) {
	f.Add([]byte("OK 0123\r\n"))
	f.Add(busMessage(f, dbus.TypeSignal, binary.LittleEndian, 1))
	f.Add([]byte("l\x04\x00\x01\xff\xff\xff\xff\x00\x00\x00\x00\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, stream []byte) {
		if got, _ := readWithoutSignals(bytes.NewReader(stream)); len(got) > len(stream) {
			t.Errorf("%d bytes from %d", len(got), len(stream))
		}
	})
}
