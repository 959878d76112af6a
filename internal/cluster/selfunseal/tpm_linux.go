package selfunseal

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/google/go-tpm/tpm2"
	"github.com/google/go-tpm/tpm2/transport"
	"github.com/google/go-tpm/tpmutil"
)

const (
	nonceSize      = 16
	sessionKeyBits = 128
)

// sealedKey is a key that one TPM releases under a [policy].
//
// The object and its parent are exempt from the protection against dictionary attacks (NoDA). There is no password to
// guess, and a TPM counts a power cut as a wrong guess once a protected object has been used.
type sealedKey struct {
	Parent  []byte `json:"parent"`  // the name of the storage key
	Public  []byte `json:"public"`  // TPMT_PUBLIC
	Private []byte `json:"private"` // encrypted by the storage key
}

// useTPM calls a function with the open device. The kernel limits the time of each command.
func (k *ShareStore) useTPM(ctx context.Context, use func(io.ReadWriter) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	path := "/dev/tpmrm0"
	if socket, isSoftware := strings.CutPrefix(k.Device, "swtpm:path="); isSoftware {
		path = socket
	}
	device, err := tpmutil.OpenTPM(path)
	if err != nil {
		return fmt.Errorf("open the TPM: %w", err)
	}
	defer device.Close()
	return use(device)
}

// storageKey is the TCG's standard storage root key. The TPM derives it again for each use, so nothing is stored there.
type storageKey struct {
	tpm    transport.TPM
	handle tpm2.NamedHandle
	// salt keeps the key of a session from whoever listens on the TPM's bus.
	salt tpm2.AuthOption
}

func (k *ShareStore) useStorageKey(ctx context.Context, use func(storageKey) error) error {
	return k.useTPM(ctx, func(device io.ReadWriter) error {
		tpm := transport.FromReadWriter(device)
		created, err := tpm2.CreatePrimary{PrimaryHandle: tpm2.TPMRHOwner, InPublic: tpm2.New2B(tpm2.ECCSRKTemplate)}.Execute(tpm)
		if err != nil {
			return fmt.Errorf("derive the storage key: %w", err)
		}
		defer flush(tpm, created.ObjectHandle)
		public, err := created.OutPublic.Contents()
		if err != nil {
			return fmt.Errorf("decode the storage key: %w", err)
		}
		name, err := tpm2.ObjectName(public)
		if err != nil {
			return fmt.Errorf("decode the storage key: %w", err)
		}
		handle := tpm2.NamedHandle{Handle: created.ObjectHandle, Name: *name}
		return use(storageKey{tpm, handle, tpm2.Salted(created.ObjectHandle, *public)})
	})
}

// flush ignores errors, because the kernel frees everything when the device is closed.
func flush(tpm transport.TPM, handle tpm2.TPMHandle) {
	_, _ = tpm2.FlushContext{FlushHandle: handle}.Execute(tpm)
}

func (s storageKey) seal(key []byte, p policy) (sealedKey, error) {
	digest, err := p.digest(s.tpm)
	if err != nil {
		return sealedKey{}, err
	}
	session := tpm2.HMAC(tpm2.TPMAlgSHA256, nonceSize, s.salt, tpm2.AESEncryption(sessionKeyBits, tpm2.EncryptIn))
	secret := &tpm2.TPMSSensitiveCreate{Data: tpm2.NewTPMUSensitiveCreate(&tpm2.TPM2BSensitiveData{Buffer: key})}
	created, err := tpm2.Create{
		ParentHandle: tpm2.AuthHandle{Handle: s.handle.Handle, Name: s.handle.Name, Auth: session},
		InSensitive:  tpm2.TPM2BSensitiveCreate{Sensitive: secret},
		InPublic: tpm2.New2B(tpm2.TPMTPublic{
			Type:    tpm2.TPMAlgKeyedHash,
			NameAlg: tpm2.TPMAlgSHA256,
			// Without UserWithAuth, only the policy opens the object.
			ObjectAttributes: tpm2.TPMAObject{FixedTPM: true, FixedParent: true, AdminWithPolicy: true, NoDA: true},
			AuthPolicy:       tpm2.TPM2BDigest{Buffer: digest},
		}),
	}.Execute(s.tpm)
	if err != nil {
		return sealedKey{}, err
	}
	return sealedKey{s.handle.Name.Buffer, created.OutPublic.Bytes(), created.OutPrivate.Buffer}, nil
}

func (s storageKey) load(sealed sealedKey) (*tpm2.LoadResponse, error) {
	if !bytes.Equal(sealed.Parent, s.handle.Name.Buffer) {
		return nil, errors.New("it has been replaced or cleared")
	}
	return tpm2.Load{
		ParentHandle: s.handle,
		InPublic:     tpm2.BytesAs2B[tpm2.TPMTPublic](sealed.Public),
		InPrivate:    tpm2.TPM2BPrivate{Buffer: sealed.Private},
	}.Execute(s.tpm)
}

func (s storageKey) unseal(sealed sealedKey, p policy) ([]byte, error) {
	object, err := s.load(sealed)
	if err != nil {
		return nil, err
	}
	defer flush(s.tpm, object.ObjectHandle)
	session, _, err := tpm2.PolicySession(s.tpm, tpm2.TPMAlgSHA256, nonceSize, s.salt, tpm2.AESEncryption(sessionKeyBits, tpm2.EncryptOut))
	if err != nil {
		return nil, fmt.Errorf("start a session: %w", err)
	}
	defer flush(s.tpm, session.Handle())
	if err := p.satisfy(s.tpm, session.Handle()); err != nil {
		return nil, err
	}
	released, err := tpm2.Unseal{ItemHandle: tpm2.AuthHandle{Handle: object.ObjectHandle, Name: object.Name, Auth: session}}.Execute(s.tpm)
	if errors.Is(err, tpm2.TPMRCPolicyFail) {
		return nil, fmt.Errorf("one of the PCRs %v or the image's policy key has changed", p.pcrs)
	}
	if err != nil {
		return nil, err
	}
	return released.OutData.Buffer, nil
}
