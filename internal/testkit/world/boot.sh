#!/bin/sh
# Becomes the systemd of a node. It runs as the first process of new namespaces.
set -eu
machine=$1 image=$2 hostcheck=$3 server=$4 program=$5 data=$6
root=$machine/root

mount -t tmpfs -o mode=755 none "$root"
cd "$root"
mkdir usr var run tmp proc sys dev root old
for directory in bin sbin lib lib64; do
	ln -s usr/$directory $directory
done
cp -a "$image/etc" etc
cp "$machine/machine-id" etc
touch etc/hosts
mount --bind /etc/hosts etc/hosts

# The image hides the units and the rules of this host.
mount -t overlay -o "ro,lowerdir=$image/usr:/usr" none usr
for directory in systemd/system tmpfiles.d; do
	mount --bind -o ro "$image/usr/lib/$directory" usr/lib/$directory
done
for directory in usr/lib/systemd/system-generators usr/lib/systemd/system-shutdown usr/local; do
	[ ! -d $directory ] || mount -t tmpfs -o ro,mode=755 none $directory
done
mount --bind -o ro "$hostcheck" usr/bin/hostcheck
mount --bind -o ro "$server" ".$program"
mount --rbind "$machine/var" var
mount -o "remount,size=$(cat "$machine/size")" ".$data"

mount -t tmpfs -o mode=755 none run
mount -t tmpfs none tmp
mkdir -p run/host/credentials
cp -a "$machine/credentials/." run/host/credentials
cat /proc/sys/kernel/random/uuid >run/boot-id

# This setting belongs to the node's network namespace. On a machine, systemd raises it to 512, or the kernel's argument further.
mount -t proc none proc
queue=$(sed -n 's/^sysctl\.net\.unix\.max_dgram_qlen=//p' usr/lib/strongroom/cmdline.d/*)
echo "${queue:-512}" >proc/sys/net/unix/max_dgram_qlen

# The node can change neither the kernel nor a device.
mount --bind -o ro proc/sys proc/sys
mount --bind -o ro run/boot-id proc/sys/kernel/random/boot_id
mount -t tmpfs -o mode=755 none sys
mkdir -p sys/fs/cgroup
mount -t cgroup2 none sys/fs/cgroup
[ ! -d "$machine/tpm" ] || cp -r "$machine/tpm/sys" "$machine/tpm/run" .
mount -o remount,ro sys
mount -t tmpfs -o mode=755 none dev
for device in null zero full random urandom tty; do
	cp -a /dev/$device dev
done
for socket in tpmrm0 tpmrm0.ctrl; do
	[ -d "$machine/tpm" ] || break
	touch dev/$socket
	mount --bind "$machine/tpm/$socket" dev/$socket
done
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=666 none dev/pts
ln -s pts/ptmx dev/ptmx

nft -f etc/nftables.conf
pivot_root . old
umount -l /old
mount --make-rshared /
systemd-tmpfiles --create --boot
exec setpriv --bounding-set -sys_boot,-sys_module,-sys_time,-sys_rawio,-syslog,-audit_control,-audit_read,-mac_admin \
	env -i container=strongroom CREDENTIALS_DIRECTORY=/run/host/credentials \
	/usr/lib/systemd/systemd --unit=multi-user.target --log-target=journal
