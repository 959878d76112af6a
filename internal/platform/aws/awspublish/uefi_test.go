package awspublish_test

import (
	"bytes"
	"compress/zlib"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"io"
	"testing"

	"github.com/strongroom/strongroom/internal/base/digest"
	"github.com/strongroom/strongroom/internal/platform/aws/awspublish"
	"github.com/strongroom/strongroom/internal/testkit/must"
)

func TestUEFIDataEnrolsTheListThreeTimes(t *testing.T) {
	data := must.Get(base64.StdEncoding.DecodeString(awspublish.UEFIData([]byte("list"))))
	checksum := crc32.Checksum(data[12:], crc32.MakeTable(crc32.Castagnoli))
	header := fmt.Sprintf("%x%x0000000078f96bb7d9f7", "AMZNUEFI", binary.LittleEndian.AppendUint32(nil, checksum))
	if got := hex.EncodeToString(data[:22]); got != header {
		t.Fatalf("the header is %s, want %s", got, header)
	}
	withoutDictionary := append([]byte{0x78, 0xda}, data[22:]...)
	store := must.Get(io.ReadAll(must.Get(zlib.NewReader(bytes.NewReader(withoutDictionary)))))
	// python-uefivars writes a store with this digest for --PK, --KEK and --db of the same content.
	if got := digest.Bytes(store); got != "88f884756b68d05d77d950a460d04b6bc88d199ac95a6059edf9a9cd6cf79bdc" {
		t.Errorf("the store is %x", store)
	}
}
