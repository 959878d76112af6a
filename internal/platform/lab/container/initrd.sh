#!/bin/sh
# Becomes the node's systemd. It is the first process of the container, and uses the programs of the image.
set -eu

# The engine leaves writable twins hidden below its read-only mounts, and the gate counts those too.
mount --make-rprivate /
umount --recursive /run/host /proc/sys
cut -d ' ' -f 5 /proc/self/mountinfo | grep ^/run/host/ | xargs --no-run-if-empty umount
cat /proc/sys/kernel/random/uuid >/run/boot-id
umount --quiet /proc/sys/kernel/random/boot_id || true

# Of the kernel's parameters, only those of the network belong to the container.
mount --bind -o ro /proc/sys /proc/sys
mount --bind /run/boot-id /proc/sys/kernel/random/boot_id
mount --bind /run/cmdline /proc/cmdline
mount --bind /proc/sys/net /proc/sys/net

# The node sees none of the host's hardware. It finds a disk with /efi, and a drive with its seed.
for directory in block bus class dev devices kernel; do
	mount -t tmpfs -o mode=755 none /sys/$directory
done
mkdir -p /sys/class/block /sys/dev/block
[ ! -e /dev/vdb ] || mkdir /sys/class/block/vdb
ln -s ../../block/vda/vda1 "/sys/dev/block/$(stat -c %Hd:%Ld /efi)"
[ ! -d /run/hardware ] || . /run/hardware/attach.sh

cut -d ' ' -f 5 /proc/self/mountinfo | sort -u | while read -r point; do
	case $point in
	/dev | /dev/mqueue | /dev/pts | /dev/shm | /proc | /run | /sys/fs/cgroup) ;;
	/var | /var/* | /efi | /tmp | /dev/vda | /proc/sys/net) mount -o remount,bind,rw,nosuid,nodev,noexec "$point" ;;
	*) mount -o remount,bind,ro "$point" ;;
	esac
done

# A machine gets this from an argument of its kernel. The socket of the second audit device must not hold the server up.
echo 8192 >/proc/sys/net/unix/max_dgram_qlen || true

mount --make-rshared /
exec /usr/lib/systemd/systemd
