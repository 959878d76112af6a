package rebindtest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/testkit/must"
)

// Model is a [Disk] that behaves like systemd 257, and whose power can fail between any two writes.
type Model struct {
	// CutAt is the number of the write that fails, counted from now. Zero: none.
	CutAt int
	// Off means that the power has failed since the last start.
	Off bool

	now Firmware
}

type token struct {
	Type     string   `json:"type"`
	Keyslots []string `json:"keyslots"`
	PCRs     []int    `json:"tpm2-pcrs"`

	Policy, TPM string
	Wiped       bool // The slot's key is gone, although the header still lists it.
}

type header struct {
	Tokens map[int]*token `json:"tokens"`
}

const metadataOffset = 4096

func load(device string) (h header) {
	must.Do(json.Unmarshal(must.Get(os.ReadFile(device))[metadataOffset:], &h))
	return h
}

func (m *Model) write(device string, h header) {
	m.CutAt--
	m.Off = m.Off || m.CutAt == 0
	if !m.Off {
		must.Do(os.WriteFile(device, append(make([]byte, metadataOffset), must.Get(json.Marshal(h))...), 0o600))
	}
}

func (m *Model) Start(f Firmware) {
	m.now = f
	m.Off = false
}

func (m *Model) Format(device string) { m.add(device, header{map[int]*token{}}, "7+12") }

// seal takes a value of --tpm2-pcrs.
func (m *Model) seal(pcrs string) *token {
	t := &token{Type: "systemd-tpm2", TPM: m.now.TPM}
	for entry := range strings.SplitSeq(strings.ReplaceAll(pcrs, ":sha256", ""), "+") {
		number, value, _ := strings.Cut(entry, "=")
		pcr := must.Get(strconv.Atoi(number))
		t.PCRs = append(t.PCRs, pcr)
		t.Policy += cmp.Or(value, m.values(pcr))
	}
	return t
}

func (m *Model) values(pcrs ...int) (all string) {
	for _, pcr := range pcrs {
		all += fmt.Sprintf("%x", m.now.Log().PCR(pcr))
	}
	return all
}

// Opens goes on to the next token only if the PCRs differ.
func (m *Model) Opens(device string) bool {
	tokens := load(device).Tokens
	for _, i := range slices.Sorted(maps.Keys(tokens)) {
		switch t := tokens[i]; {
		case len(t.Keyslots) == 0:
		case t.TPM != m.now.TPM:
			return false
		case t.Policy == m.values(t.PCRs...):
			return !t.Wiped
		}
	}
	return false
}

// add keeps a token with the same policy, whether it works or not.
func (m *Model) add(device string, h header, pcrs string) *token {
	added := m.seal(pcrs)
	for _, t := range h.Tokens {
		if t.Policy == added.Policy && len(t.Keyslots) > 0 {
			return t
		}
	}
	free := 0
	for h.Tokens[free] != nil {
		free++
	}
	added.Keyslots = []string{strconv.Itoa(free + 1)}
	h.Tokens[free] = added
	m.write(device, h)
	return added
}

func (m *Model) Enroll(_ context.Context, stdin string, arguments ...string) error {
	device := arguments[0]
	options := map[string]string{}
	for _, argument := range arguments[1:] {
		name, value, _ := strings.Cut(argument, "=")
		options[name] = value
	}
	if options["--unlock-key-file"] != "" && stdin != RecoveryKey {
		return errors.New("the key is wrong")
	}
	if options["--unlock-tpm2-device"] != "" && !m.Opens(device) {
		return errors.New("the TPM refuses")
	}
	h := load(device)
	var kept *token
	if pcrs := options["--tpm2-pcrs"]; pcrs != "" {
		kept = m.add(device, h, pcrs)
	}
	m.wipe(device, h, strings.Split(options["--wipe-slot"], ","), kept)
	if m.Off {
		return errors.New("the power has failed")
	}
	return nil
}

// wipe destroys the slots from the last to the first, and then removes their tokens.
func (m *Model) wipe(device string, h header, which []string, kept *token) {
	var emptied []int
	for _, i := range slices.Backward(slices.Sorted(maps.Keys(h.Tokens))) {
		t := h.Tokens[i]
		if t == kept || len(t.Keyslots) == 0 {
			continue
		}
		if which[0] == "tpm2" || slices.Contains(which, t.Keyslots[0]) {
			t.Wiped = true
			m.write(device, h)
			t.Keyslots = nil
			m.write(device, h)
			emptied = append(emptied, i)
		}
	}
	for _, i := range emptied {
		delete(h.Tokens, i)
		m.write(device, h)
	}
}
