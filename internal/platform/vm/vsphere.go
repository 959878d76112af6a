package vm

var vsphere = product{
	name:      "vsphere",
	format:    "ova",
	macPrefix: "00:50:56",
	enrolment: byCertificate,
	limits: `# A virtual TPM requires a key provider in vCenter. The firmware starts only this cluster's images, but it keeps
# VMware's default PK and KEK, whose owners can sign changes to that list.`,
	where:   "on a computer where govc is logged in to vCenter",
	console: "the file %s/console.log on its datastore",

	create: `: "${GOVC_DATASTORE:?name the datastore}" "${GOVC_NETWORK:?name the port group}"
: "${CPUS:=2}" "${MEMORY_MIB:=8192}" "${DISK_GIB:=64}"

earlier=$(govc find / -type m -name "${name%-*}-??????")
if [ -n "$earlier" ]; then
  echo "$earlier exists already." >&2
  exit 1
fi
govc import.ova -name "$name" -net "$GOVC_NETWORK" disk.ova
govc vm.change -vm "$name" -c "$CPUS" -m "$MEMORY_MIB" -mem.reservation "$MEMORY_MIB"
govc vm.disk.change -vm "$name" -size "${DISK_GIB}G"
govc vm.network.change -vm "$name" -net "$GOVC_NETWORK" -net.address "$mac" ethernet-0
govc device.serial.add -vm "$name"
govc device.serial.connect -vm "$name" "[$GOVC_DATASTORE] $name/console.log"
# The seed must stay attached. It is a CD, because every process of a guest can read guestinfo.
govc datastore.upload "$name.iso" "$name/seed.iso"
govc device.cdrom.add -vm "$name"
govc device.cdrom.insert -vm "$name" "$name/seed.iso"
# The firmware takes this key only at its first start.
govc datastore.upload db.cer "$name/db.der"
govc vm.change -vm "$name" -e uefi.secureBoot.dbDefault.file0=db.der -e uefi.secureBoot.dbDefault.append=FALSE
govc device.boot -vm "$name" -firmware efi -secure
until govc device.ls -vm "$name" | grep -q VirtualTPM; do
  echo "govc cannot add a TPM. Add one in the vSphere Client, or with PowerCLI: New-VTpm -VM $name"
  echo "Then press Enter."
  read -r _
done
govc vm.power -on "$name"
`,

	destroy: `: "${GOVC_DATASTORE:?name the datastore}"

govc vm.destroy "$name"
govc datastore.rm -f "$name"
`,
}
