package vm

var libvirt = product{
	name:      "libvirt",
	format:    "qcow2",
	macPrefix: "52:54:00",
	enrolment: byVariables,
	limits: `# libvirt keeps the state of a TPM unencrypted in /var/lib/libvirt/swtpm. Whoever has that state and the disk can open
# the encrypted partitions.`,
	where:   "as root on a libvirt host with a copy of the script's directory",
	console: "shown by virsh console %s",

	create: `: "${IMAGES:=/var/lib/libvirt/images}" "${BRIDGE:=br0}" "${CPUS:=2}" "${MEMORY_MIB:=8192}" "${DISK_GIB:=64}"
# The firmware must be a raw 4 MiB build with Secure Boot.
: "${OVMF_CODE:=/usr/share/OVMF/OVMF_CODE_4M.secboot.fd}"

files=$IMAGES/$name
if [ -e "$files.qcow2" ]; then
  echo "$files.qcow2 exists already. Delete it only if no machine has ever started from it." >&2
  exit 1
fi
install -m 600 disk.qcow2 "$files.qcow2"
install -m 600 "$name.iso" "$files.iso"
install -m 644 firmware.raw "$files.fd"
qemu-img resize -f qcow2 "$files.qcow2" "${DISK_GIB}G"
# The firmware's variables turn Secure Boot on, and contain only the cluster's key. The seed must stay attached.
virt-install --name "$name" --import --osinfo linux2020 --machine q35 --features smm.state=on \
  --vcpus "$CPUS" --memory "$MEMORY_MIB" --memballoon none \
  --boot "loader=$OVMF_CODE,loader.readonly=yes,loader.type=pflash,loader.secure=yes,nvram.template=$files.fd" \
  --tpm model=tpm-crb,backend.type=emulator,backend.version=2.0 \
  --disk "path=$files.qcow2,format=qcow2,bus=virtio" \
  --disk "path=$files.iso,device=disk,format=raw,bus=virtio,readonly=on" \
  --network "bridge=$BRIDGE,model=virtio,mac=$mac" \
  --watchdog i6300esb,action=reset --graphics none --channel none --autostart --noautoconsole
`,

	reseed: `
files=${IMAGES:-/var/lib/libvirt/images}/$name
virsh dominfo "$name" >/dev/null
runs() { virsh list --name | grep -qx "$name"; }
if runs; then
  virsh shutdown "$name"
fi
while runs; do
  sleep 2
done
install -m 600 "$name.iso" "$files.iso"
virsh start "$name"
`,

	destroy: `
files=${IMAGES:-/var/lib/libvirt/images}/$name
if virsh list --name | grep -qx "$name"; then
  virsh destroy "$name"
fi
virsh undefine "$name" --nvram
rm "$files.qcow2" "$files.iso" "$files.fd"
`,
}
