package vm

var openstack = product{
	name:       "openstack",
	format:     "qcow2",
	macPrefix:  "fa:16:3e",
	assignsMAC: true,
	enrolment:  noEnrolment,
	seedAsText: true,
	limits: `# OpenStack cannot enrol a project's own keys for Secure Boot. The image therefore uses neither Secure Boot nor encrypted
# partitions, which depend on it. Choose an encrypted type of volume instead.
# Neutron chooses the MAC addresses. The mac of a machine counts only if its network block has an interface.`,
	where:   "on a computer where openstack is logged in to the project",
	console: "shown by openstack console log show %s",

	create: `: "${NETWORK:?name the network}" "${FLAVOR:?name a flavor with 2 processors and 8 GiB}" "${DISK_GIB:=64}"
: "${SECURITY_GROUP:?name a group that admits the TCP ports 8200, 8201, 8220, 9810 and 9811}"

server=$(openstack server list --name "^$name\$" -f value -c ID)
if [ -n "$server" ]; then
  echo "$name exists already. If it has failed to start, delete the server and run this script again."
  exit
fi

# By default, only the owner of a network may choose the addresses of a port. A port that has the address is used as it is.
port=$(openstack port list --network "$NETWORK" --fixed-ip "ip-address=$address" -f value -c ID)
if [ -z "$port" ] && ! port=$(openstack port create --network "$NETWORK" --security-group "$SECURITY_GROUP" \
  ${mac:+--mac-address "$mac"} --fixed-ip "ip-address=$address" -f value -c id "$name"); then
  echo "If the policy forbids that, have the network's owner make this port for your project. Or make one with" >&2
  echo "  openstack port create --network '$NETWORK' --security-group '$SECURITY_GROUP' ${name%-*}" >&2
  echo "and write its address${mac:+ and its MAC address} into the machine's block in openstack.hcl. Then run imagebuild up again." >&2
  exit 1
fi
user=$(openstack port show -f value -c device_id "$port")
if [ -n "$user" ]; then
  echo "The address $address belongs to $user already." >&2
  exit 1
fi
assigned=$(openstack port show -f value -c mac_address "$port")
if [ -n "$mac" ] && [ "$assigned" != "$mac" ]; then
  echo "The port has the MAC address $assigned. Write that into the machine's block in openstack.hcl," >&2
  echo "and run imagebuild up again with --replace-machine for it." >&2
  exit 1
fi

volume_has() { openstack volume show -f value -c "$1" "$volume" | grep -Eqix "$2"; }
volume=$(openstack volume list --name "$name" -f value -c ID)
# A volume that has failed before it became bootable has never held a node's data.
if [ -n "$volume" ] && volume_has status error && volume_has bootable false; then
  openstack volume delete "$volume"
  while volume_has status deleting 2>/dev/null; do
    sleep 5
  done
  volume=$(openstack volume list --name "$name" -f value -c ID)
fi
if [ -z "$volume" ]; then
  unfinished=$(openstack image list --private --name "$name" -f value -c ID)
  [ -z "$unfinished" ] || openstack image delete "$unfinished"
  image=$(openstack image create --private --disk-format qcow2 --container-format bare --file disk.qcow2 \
    --property hw_firmware_type=uefi --property hw_machine_type=q35 \
    --property hw_cdrom_bus=scsi --property hw_scsi_model=virtio-scsi \
    --property hw_watchdog_action=reset -f value -c id "$name")
  volume=$(openstack volume create --image "$image" --size "$DISK_GIB" ${VOLUME_TYPE:+--type "$VOLUME_TYPE"} -f value -c id "$name")
fi
while volume_has status 'creating|downloading'; do
  sleep 5
done
if ! volume_has status available; then
  echo "The volume $volume is not available. Find the cause with openstack volume show, and run this script again." >&2
  exit 1
fi
openstack server create --flavor "$FLAVOR" --port "$port" --volume "$volume" \
  --use-config-drive --user-data "$name.seed" ${ZONE:+--availability-zone "$ZONE"} --wait -f value -c id "$name"
`,

	destroy: `
server=$(openstack server list --name "^$name\$" -f value -c ID)
if [ -n "$server" ]; then
  openstack server delete --wait "$server"
else
  echo "This project has no server $name."
fi
# A port stays if it has another name, or if the machine's successor uses it.
port=$(openstack port list --name "$name" -f value -c ID)
if [ -n "$port" ]; then
  user=$(openstack port show -f value -c device_id "$port")
  [ -n "$user" ] || openstack port delete "$port"
fi
volume=$(openstack volume list --name "$name" -f value -c ID)
[ -z "$volume" ] || openstack volume delete "$volume"
image=$(openstack image list --private --name "$name" -f value -c ID)
[ -z "$image" ] || openstack image delete "$image"
`,
}
