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

# The machine's notes say how far an earlier run has got.
importing='imagebuild: the import has not finished.'
configuring='imagebuild: the settings are not complete.'
finished='A node of Strongroom.'

vm=$(govc find / -type m -name "$name")
all=$(govc find / -type m -name "${name%-*}-??????")
if [ "$all" != "$vm" ]; then
  echo "$all exists already." >&2
  exit 1
fi
stage=
[ -z "$vm" ] || stage=$(govc object.collect -s "$vm" config.annotation)

if [ "$stage" = "$importing" ]; then
  govc vm.destroy "$name"
  govc datastore.rm -f "$name"
  vm=
fi
if [ -z "$vm" ]; then
  network=$(printf %s "$GOVC_NETWORK" | sed 's/[\\"]/\\&/g')
  printf '{"Annotation": "%s", "NetworkMapping": [{"Name": "VM Network", "Network": "%s"}]}' "$importing" "$network" |
    govc import.ova -name "$name" -options - disk.ova
  govc vm.change -vm "$name" -annotation "$configuring"
  stage=$configuring
fi

if [ "$stage" = "$configuring" ]; then
  devices=$(govc device.ls -vm "$name")
  govc vm.change -vm "$name" -c "$CPUS" -m "$MEMORY_MIB" -mem.reservation "$MEMORY_MIB"
  govc vm.disk.change -vm "$name" -size "${DISK_GIB}G"
  govc vm.network.change -vm "$name" -net "$GOVC_NETWORK" -net.address "$mac" ethernet-0
  echo "$devices" | grep -q VirtualSerialPort || govc device.serial.add -vm "$name"
  govc device.serial.connect -vm "$name" "[$GOVC_DATASTORE] $name/console.log"
  # Otherwise each later start waits until somebody says what to do with the existing file.
  govc vm.change -vm "$name" -e answer.msg.serial.file.open=Append
  # The seed must stay attached. It is a CD, because every process of a guest can read guestinfo.
  govc datastore.upload "$name.iso" "$name/seed.iso"
  echo "$devices" | grep -q VirtualCdrom || govc device.cdrom.add -vm "$name"
  govc device.cdrom.insert -vm "$name" "$name/seed.iso"
  # The firmware takes this key only at its first start.
  govc datastore.upload db.cer "$name/db.der"
  govc vm.change -vm "$name" -e uefi.secureBoot.dbDefault.file0=db.der -e uefi.secureBoot.dbDefault.append=FALSE
  govc device.boot -vm "$name" -firmware efi -secure
  until echo "$devices" | grep -q VirtualTPM; do
    echo "govc cannot add a TPM. Add one in the vSphere Client, or with PowerCLI: New-VTpm -VM $name"
    echo "Then press Enter, or run this script again."
    read -r _
    devices=$(govc device.ls -vm "$name")
  done
  govc vm.change -vm "$name" -annotation "$finished"
elif [ "$stage" != "$finished" ]; then
  echo "$vm exists already, and this script has not made it." >&2
  exit 1
fi

running=$(govc find / -type m -name "$name" -runtime.powerState poweredOn)
[ -n "$running" ] || govc vm.power -on "$name"
`,

	reseed: `: "${GOVC_DATASTORE:?name the datastore}"

vm=$(govc find / -type m -name "$name")
: "${vm:?this vCenter has no machine $name}"
# The image has no VMware Tools, so vSphere cannot ask it to shut down.
running=$(govc find / -type m -name "$name" -runtime.powerState poweredOn)
[ -z "$running" ] || govc vm.power -off "$name"
govc datastore.upload "$name.iso" "$name/seed.iso"
# A machine that lacks this answer waits at its start, because the file of its console exists.
govc vm.change -vm "$name" -e answer.msg.serial.file.open=Append
govc vm.power -on "$name"
`,

	destroy: `: "${GOVC_DATASTORE:?name the datastore}"

vm=$(govc find / -type m -name "$name")
if [ -n "$vm" ]; then
  govc vm.destroy "$name"
else
  echo "This vCenter has no machine $name."
fi
govc datastore.rm -f "$name"
`,
}
