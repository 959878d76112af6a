package pgpkey_test

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"

	"github.com/strongroom/strongroom/internal/base/pgpkey"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func encryptAsTheServerDoes(public, secret []byte) []byte {
	var message bytes.Buffer
	w := must.Get(openpgp.Encrypt(&message, must.Get(openpgp.ReadKeyRing(bytes.NewReader(public))), nil, nil, nil))
	must.Get(w.Write(secret))
	must.Do(w.Close())
	return message.Bytes()
}

func TestAnEphemeralKeyDecryptsOnlyIntactMessages(t *testing.T) {
	public, private, err := pgpkey.NewEphemeral("strongroom")
	must.NoError(t, err)
	must.NoError(t, pgpkey.CheckEncrypts(public, time.Now()))
	for _, size := range []int{1, 66, 660, 20000} {
		secret := bytes.Repeat([]byte("s"), size)
		message := encryptAsTheServerDoes(public, secret)
		if got, err := pgpkey.Decrypt(private, message); err != nil || !bytes.Equal(got, secret) {
			t.Errorf("%d bytes: got %d, %v", size, len(got), err)
		}
		changed := slices.Clone(message)
		changed[len(changed)-30]++
		for _, bad := range [][]byte{changed, message[:len(message)-1], message[:100], nil} {
			if _, err := pgpkey.Decrypt(private, bad); err == nil {
				t.Errorf("%d bytes: a damaged message was accepted", size)
			}
		}
	}
}

func FuzzDecrypt(f *testing.F) {
	public, private, err := pgpkey.NewEphemeral("strongroom")
	must.NoError(f, err)
	f.Add(encryptAsTheServerDoes(public, []byte("share")))
	f.Fuzz(func(t *testing.T, message []byte) {
		if got, err := pgpkey.Decrypt(private, message); err == nil && string(got) != "share" {
			t.Errorf("got %q", got)
		}
	})
}
