package vm

var openstack = product{
	name:       "openstack",
	format:     "qcow2",
	macPrefix:  "fa:16:3e",
	enrolment:  noEnrolment,
	seedAsText: true,
	limits: `# OpenStack cannot enrol a project's own keys for Secure Boot. The image therefore uses neither Secure Boot nor encrypted
# partitions, which depend on it. Choose an encrypted type of volume instead.`,
	where:   "on a computer where openstack is logged in to the project",
	console: "shown by openstack console log show %s",

	create: `: "${NETWORK:?name the network}" "${FLAVOR:?name a flavor with 2 processors and 8 GiB}" "${DISK_GIB:=64}"
: "${SECURITY_GROUP:?name a group that admits the TCP ports 8200, 8201, 9810 and 9811}"

# This fails if the machine exists, because its addresses are taken.
port=$(openstack port create --network "$NETWORK" --security-group "$SECURITY_GROUP" \
  --mac-address "$mac" --fixed-ip "ip-address=$address" -f value -c id "$name")
image=$(openstack image create --private --disk-format qcow2 --container-format bare --file disk.qcow2 \
  --property hw_firmware_type=uefi --property hw_machine_type=q35 \
  --property hw_cdrom_bus=scsi --property hw_scsi_model=virtio-scsi \
  --property hw_watchdog_action=reset -f value -c id "$name")
volume=$(openstack volume create --image "$image" --size "$DISK_GIB" ${VOLUME_TYPE:+--type "$VOLUME_TYPE"} -f value -c id "$name")
while openstack volume show -f value -c status "$volume" | grep -qx -e creating -e downloading; do
  sleep 5
done
openstack server create --flavor "$FLAVOR" --port "$port" --volume "$volume" \
  --use-config-drive --user-data "$name.seed" ${ZONE:+--availability-zone "$ZONE"} --wait -f value -c id "$name"
`,

	destroy: `
openstack server delete --wait "$name"
openstack port delete "$name"
openstack volume delete "$name"
openstack image delete "$name"
`,
}
