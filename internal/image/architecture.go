package image

import (
	"debug/elf"
	"debug/pe"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/base/disk/gpt"
	"github.com/strongroom/strongroom/internal/image/lock"
)

// Architectures of images, by their names in Debian and Go.
const (
	AMD64 = lock.AMD64
	ARM64 = "arm64"
)

// architecture has the differences between the supported processors.
type architecture struct {
	triplet      string      // of library directories and cross tools
	program      elf.Machine // in the header of a program
	efiProgram   uint16      // in the header of an EFI program
	stub         string      // systemd's boot stub
	loader       string      // systemd-boot
	bootFile     string      // what UEFI firmware starts without a boot entry
	root, verity string      // partition types
	sha256       []string    // kernel modules with the processor's own instructions for it
	microcode    []string    // packages with it
	exit         []byte      // instructions that end a program with status 0
}

var architectures = map[string]architecture{
	AMD64: {
		triplet: "x86_64-linux-gnu", program: elf.EM_X86_64, efiProgram: pe.IMAGE_FILE_MACHINE_AMD64,
		stub: "linuxx64.efi.stub", loader: "systemd-bootx64.efi", bootFile: "BOOTX64.EFI",
		root: gpt.TypeRoot, verity: gpt.TypeRootVerity, sha256: []string{"sha256-ssse3"},
		microcode: []string{"amd64-microcode", "intel-microcode"},
		exit:      []byte{0x31, 0xff, 0xb8, 60, 0, 0, 0, 0x0f, 0x05}, // xor edi, edi; mov eax, 60; syscall
	},
	ARM64: {
		triplet: "aarch64-linux-gnu", program: elf.EM_AARCH64, efiProgram: pe.IMAGE_FILE_MACHINE_ARM64,
		stub: "linuxaa64.efi.stub", loader: "systemd-bootaa64.efi", bootFile: "BOOTAA64.EFI",
		root: gpt.TypeRootARM64, verity: gpt.TypeRootVerityARM64, sha256: []string{"sha2-ce", "sha256-arm64"},
		exit: []byte{0, 0, 0x80, 0xd2, 0xa8, 0x0b, 0x80, 0xd2, 1, 0, 0, 0xd4}, // mov x0, 0; mov x8, 93; svc 0
	},
}

// Architectures lists the architectures that a Spec may name.
func Architectures() []string { return slices.Sorted(maps.Keys(architectures)) }

// Machine returns the processor that the header of a program for an architecture names.
func Machine(architecture string) elf.Machine { return architectures[architecture].program }

// cloudKernel and hardwareKernel return the packages of the two kernels for an architecture.
func cloudKernel(architecture string) string    { return "linux-image-cloud-" + architecture }
func hardwareKernel(architecture string) string { return "linux-image-" + architecture }
