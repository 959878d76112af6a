#!/bin/sh
# Runs as process 1 of new namespaces. Makes a root file system in memory, and starts systemd there.
# Arguments: an empty directory, the directory of these scripts, the server's program, hostcheck, a directory of packages.
set -eu
umask 022
mount -t tmpfs -o mode=755 none "$1"
cd "$1"
mkdir -p dev etc/systemd/system etc/logrotate.d etc/profile.d home opt proc root run srv sys tmp usr \
	var/lib/logrotate var/log var/tmp .test/old .test/upper .test/work
chmod 1777 tmp var/tmp
chmod 700 root
for link in bin lib lib64 sbin; do ln -s "usr/$link" "$link"; done
ln -s ../run var/run

# Changes to /usr stay in memory. The kernel's settings are read-only, and there are no disks.
mount -t overlay -o "lowerdir=/usr,upperdir=$1/.test/upper,workdir=$1/.test/work" none usr
mount -t tmpfs -o mode=755 none usr/local
mkdir usr/local/bin usr/local/sbin
mount -t proc none proc
mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro none sys
mount -t cgroup2 none sys/fs/cgroup
mount -t tmpfs -o mode=755 none run
mount -t tmpfs -o mode=755 none dev # Unless this is a mount point, systemd mounts the devices of the machine here.
mkdir dev/pts dev/shm
for device in full null random tty urandom zero; do
	touch "dev/$device"
	mount --bind "/dev/$device" "dev/$device"
done
mount -t devpts -o newinstance,ptmxmode=666 none dev/pts
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd
ln -s fd/1 dev/stdout
ln -s fd/2 dev/stderr

for file in alternatives ld.so.cache login.defs os-release protocols services; do cp -a "/etc/$file" etc/; done
mkdir etc/ssl
cp /etc/ssl/openssl.cnf etc/ssl/
cp "$2"/*.sh "$5"/*.deb .test/
install -m 755 "$3" .test/server
install -m 755 "$4" usr/local/sbin/hostcheck
printf '%s\n' root:x:0:0::/root:/bin/bash nobody:x:65534:65534::/nonexistent:/usr/sbin/nologin >etc/passwd
printf '%s\n' root:x:0: users:x:100: nogroup:x:65534: >etc/group
printf '%s\n' '127.0.0.1 localhost' '192.0.2.2 vault.example.net vault' >etc/hosts
printf '%s\n' 'include /etc/logrotate.d' >etc/logrotate.conf
printf '%s\n' '[Manager]' DefaultStandardOutput=null DefaultTimeoutStopSec=20 >etc/systemd/system.conf
for target in basic multi-user network-online shutdown sysinit; do
	printf '%s\n' '[Unit]' DefaultDependencies=no >"etc/systemd/system/$target.target"
done
hostname vault
ip link set lo up
ip link add eth0 type veth peer name gateway
ip address add 192.0.2.2/24 dev eth0
ip link set gateway up
ip link set eth0 up
ip route add default via 192.0.2.1

pivot_root . .test/old
umount -l /.test/old
exec env -i container=other SYSTEMD_UNIT_PATH=/etc/systemd/system SYSTEMD_GENERATOR_PATH=/.test/old \
	SYSTEMD_ENVIRONMENT_GENERATOR_PATH=/.test/old /lib/systemd/systemd --unit=multi-user.target --log-target=null --show-status=no
