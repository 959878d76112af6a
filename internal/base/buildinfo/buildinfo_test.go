package buildinfo

import (
	"bytes"
	"cmp"
	"debug/elf"
	"encoding/binary"
	"os"
	"runtime/debug"
	"slices"
	"testing"
)

func thisProgram(t testing.TB) []byte {
	t.Helper()
	program, err := os.ReadFile("/proc/self/exe")
	if err != nil {
		t.Fatal(err)
	}
	return program
}

// sortSegments orders the program headers by address, as patchelf does.
func sortSegments(t *testing.T, program []byte) []byte {
	t.Helper()
	var header elf.Header64
	if _, err := binary.Decode(program, binary.LittleEndian, &header); err != nil {
		t.Fatal(err)
	}
	segments := make([]elf.Prog64, header.Phnum)
	if _, err := binary.Decode(program[header.Phoff:], binary.LittleEndian, segments); err != nil {
		t.Fatal(err)
	}
	slices.SortStableFunc(segments, func(a, b elf.Prog64) int { return cmp.Compare(a.Vaddr, b.Vaddr) })
	if _, err := binary.Encode(program[header.Phoff:], binary.LittleEndian, segments); err != nil {
		t.Fatal(err)
	}
	return program
}

func TestRead(t *testing.T) {
	want, _ := debug.ReadBuildInfo()
	for name, program := range map[string][]byte{"as linked": thisProgram(t), "after patchelf": sortSegments(t, thisProgram(t))} {
		if got, err := Read(bytes.NewReader(program)); err != nil || got.String() != want.String() {
			t.Errorf("%s: got %v, %v; want %v", name, got, err, want)
		}
	}
	for name, file := range map[string][]byte{"empty": nil, "a script": []byte("#!/bin/sh\n"), "truncated": thisProgram(t)[:100]} {
		if got, err := Read(bytes.NewReader(file)); err == nil {
			t.Errorf("%s: got %v, want an error", name, got)
		}
	}
}

// Whatever the headers say, only zeros inside the file are patched.
func FuzzEmptySegmentAddresses(f *testing.F) {
	f.Add(thisProgram(f)[:1024])
	f.Fuzz(func(t *testing.T, file []byte) {
		for _, offset := range emptySegmentAddresses(bytes.NewReader(file)) {
			if file[offset] != 0 {
				t.Errorf("byte %d is %d", offset, file[offset])
			}
		}
	})
}
