// Package cloudinit reads the formats that platforms produce for cloud-init: encoded values, meta-data, and the two
// versions of network-config. It is no provider itself.
package cloudinit

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/disk/volume"
	"github.com/strongroom/strongroom/internal/base/text"
)

// Unpack decodes a value that may be base64, gzip, or gzip in base64. It is for documents whose plain form cannot be
// mistaken for base64, such as node.hcl and YAML.
func Unpack(value []byte) ([]byte, error) {
	if decoded, err := fromBase64(value); err == nil {
		value = decoded
	}
	if !bytes.HasPrefix(value, []byte("\x1f\x8b")) {
		return value, nil
	}
	return gunzip(value)
}

// Decode decodes a value whose encoding is stated, in the words of cloud-init.
func Decode(value []byte, encoding string) ([]byte, error) {
	switch encoding {
	case "":
		return value, nil
	case "base64", "b64":
		return fromBase64(value)
	case "gzip+base64", "gz+b64":
		compressed, err := fromBase64(value)
		if err != nil {
			return nil, err
		}
		return gunzip(compressed)
	}
	return nil, fmt.Errorf("unknown encoding %.40q: write base64 or gzip+base64", encoding)
}

// fromBase64 ignores white space, because forms and XML turn line breaks into spaces.
func fromBase64(value []byte) ([]byte, error) {
	return base64.StdEncoding.AppendDecode(nil, bytes.Join(bytes.Fields(value), nil))
}

func gunzip(value []byte) ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(value))
	if err == nil {
		value, err = text.ReadAll(r, 2*volume.MaxSize) // A value may be a whole volume.
	}
	if err != nil {
		return nil, fmt.Errorf("cannot decompress it: %w", err)
	}
	return value, nil
}
