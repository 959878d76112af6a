package vm

var proxmox = product{
	name:      "proxmox",
	format:    "qcow2",
	macPrefix: "bc:24:11",
	enrolment: byVariables,
	limits: `# Proxmox keeps the state of a TPM on an unencrypted volume, and includes it in backups. Whoever has that volume and the
# disk can open the encrypted partitions.`,
	where:   "as root on a Proxmox host with a copy of the script's directory",
	console: "shown by qm terminal, with the id of %s",

	create: `: "${STORAGE:=local-lvm}" "${ISO_STORAGE:=local}" "${BRIDGE:=vmbr0}" "${CPUS:=2}" "${MEMORY_MIB:=8192}" "${DISK_GIB:=64}"

if grep -ils "=$mac" /etc/pve/nodes/*/qemu-server/*.conf; then
  echo "That machine has the MAC address $mac already." >&2
  exit 1
fi
id=${VMID:-$(pvesh get /cluster/nextid)}
seed=$(pvesm path "$ISO_STORAGE:iso/$name.iso")
install -m 600 "$name.iso" "$seed"
# firmware.raw turns Secure Boot on, and contains only the cluster's key. The seed must stay attached.
qm create "$id" --name "$name" --ostype l26 --machine q35 --bios ovmf --onboot 1 \
  --cpu host --cores "$CPUS" --memory "$MEMORY_MIB" --balloon 0 \
  --efidisk0 "$STORAGE:0,import-from=$PWD/firmware.raw,efitype=4m,pre-enrolled-keys=0" \
  --tpmstate0 "$STORAGE:1,version=v2.0" \
  --scsihw virtio-scsi-pci --scsi0 "$STORAGE:0,import-from=$PWD/disk.qcow2" --boot order=scsi0 \
  --scsi1 "$ISO_STORAGE:iso/$name.iso,media=cdrom" \
  --net0 "virtio=$mac,bridge=$BRIDGE${VLAN:+,tag=$VLAN}" \
  --serial0 socket --vga serial0 --watchdog model=i6300esb,action=reset
qm resize "$id" scsi0 "${DISK_GIB}G"
qm start "$id"
`,

	reseed: `
id=$(qm list | awk -v name="$name" '$2 == name { print $1 }')
: "${id:?this host has no machine $name}"
seed=$(pvesm path "${ISO_STORAGE:-local}:iso/$name.iso")
qm shutdown "$id" --forceStop 1
install -m 600 "$name.iso" "$seed"
qm start "$id"
`,

	destroy: `
id=$(qm list | awk -v name="$name" '$2 == name { print $1 }')
: "${id:?this host has no machine $name}"
qm stop "$id"
qm destroy "$id" --purge
pvesm free "${ISO_STORAGE:-local}:iso/$name.iso"
`,
}
