package awspublish

import (
	"bytes"
	"compress/flate"
	"encoding/binary"
	"hash/adler32"
	"hash/crc32"
	"slices"

	"github.com/foxboron/go-uefi/efi/util"

	"github.com/strongroom/strongroom/internal/image/secureboot"
	"github.com/strongroom/strongroom/internal/platform/publish"
)

// UEFIData returns a value for [Config.UEFIData] that turns Secure Boot on, with one signature list as PK, KEK and db.
// The format is version 0 of EC2's variable store, which https://github.com/awslabs/python-uefivars reads.
func UEFIData(signatureList []byte) string {
	little := binary.LittleEndian
	sized := func(field []byte) []byte { return append(little.AppendUint64(nil, uint64(len(field))), field...) }
	var noTime [16]byte
	var noSigner [32]byte

	variables := []secureboot.Variable{secureboot.PK, secureboot.KEK, secureboot.DB}
	store := little.AppendUint64(nil, uint64(len(variables)))
	for _, v := range variables {
		vendor, _ := binary.Append(nil, little, util.StringToGUID(v.Space)) // A GUID has a fixed size.
		attributes := little.AppendUint32(nil, secureboot.Attributes)
		store = slices.Concat(store, sized([]byte(v.Name)), sized(signatureList), vendor, attributes, noTime[:], sized(noSigner[:]))
	}
	version := little.AppendUint32(nil, 0)
	body := slices.Concat(version, compressStore(store))
	checksum := little.AppendUint32(nil, crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli)))
	return publish.Base64(slices.Concat([]byte("AMZNUEFI"), checksum, body))
}

// compressStore returns a zlib stream whose header names EC2's preset dictionary. The data never refers to the dictionary,
// so its checksum is all that we need.
func compressStore(store []byte) []byte {
	const header, dictionary = "\x78\xf9", "\x6b\xb7\xd9\xf7"
	stream := bytes.NewBufferString(header + dictionary)
	w, _ := flate.NewWriter(stream, flate.BestCompression) // The level is valid, and a buffer takes every write.
	_, _ = w.Write(store)
	_ = w.Close()
	return binary.BigEndian.AppendUint32(stream.Bytes(), adler32.Checksum(store))
}
