package syslogdevice

import (
	"bytes"

	"github.com/google/uuid"

	"github.com/strongroom/strongroom/internal/agent/logs"
)

// split cuts a datagram "<PRIORITY>TIME TAG[PID]: TEXT" before its text, and drops its newline.
func split(datagram []byte) (header, text []byte) {
	_, text, found := bytes.Cut(datagram, []byte("]: "))
	if !found {
		text = datagram
	}
	return datagram[:len(datagram)-len(text)], bytes.TrimSuffix(text, []byte("\n"))
}

// isProbe reports whether the server has made an entry up, to test a device that it enables. Only that device gets it.
func isProbe(entry []byte) bool {
	return bytes.Contains(entry, []byte(`"path":"sys/audit/test"`)) && !bytes.Contains(entry, []byte(`"remote_address":`))
}

// key is what an entry has in common with its copy in another device. Their hashes differ, because each device has its
// own salt, and so can their times and formats.
type key struct {
	request    uuid.UUID // zero: the entry has no id
	isResponse bool
	isHuge     bool // The line in the file is too long to be read, so nothing else is known.
}

// marks are what keyOf looks for in one format. They begin with a rare letter, at which a search stops less often.
type marks struct{ request, id, response []byte }

var (
	jsonMarks  = marks{[]byte(`quest":{`), []byte(`id":"`), []byte(`ype":"response"`)}
	jsonxMarks = marks{[]byte(`quest">`), []byte(`id">`), []byte(`ype">response<`)}
)

// keyOf takes a fraction of the time that parsing would. A client cannot choose the id that it finds, because the server
// hashes the data of a request.
func keyOf(entry []byte) key {
	const idLength = 36
	if entry == nil || len(entry) > logs.MaxLine {
		return key{isHuge: true}
	}
	mark := jsonMarks
	if bytes.HasPrefix(entry, []byte("<")) {
		mark = jsonxMarks
	}
	k := key{isResponse: bytes.Contains(entry, mark.response)}
	_, request, _ := bytes.Cut(entry, mark.request)
	for rest := request; ; {
		before, after, found := bytes.Cut(rest, mark.id)
		if !found {
			return k
		}
		rest = after
		isID := bytes.HasSuffix(before, []byte(`"`)) && len(after) > idLength && after[8] == '-'
		if !isID {
			continue
		}
		if id, err := uuid.ParseBytes(after[:idLength]); err == nil {
			k.request = id
			return k
		}
	}
}
