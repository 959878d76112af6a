#!/bin/sh
# Becomes systemd-nspawn. It runs in the machine's directory, with mounts of its own. Descriptor 3 is the network namespace.
set -eu
name=$1 root=$2 root_hash=$3 initrd=$4 hardware=$5 seed=$6

# A machine's label ends in six digits that tell it from its replacement. Its node is known by the name without them.
name=${name%-[0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f][0-9a-f]}
umask 022

mkdir -p var root
mount --bind -o ro,nosuid,nodev "$root" root
echo "roothash=$root_hash" >cmdline

# The engine gets a /run that it may write, paths without special characters, and its own control group as the top.
mount -t tmpfs -o mode=755 none /run
mkdir /run/machine
mount --no-canonicalize --rbind . /run/machine
mount -t tmpfs none /sys/fs/cgroup
mount -t cgroup2 none /sys/fs/cgroup

# In a user namespace, the kernel allows a new /proc only while another one is visible, and systemd-nspawn 253 and later
# drop theirs first. initrd.sh unmounts /run/host/proc.
export SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 SYSTEMD_NSPAWN_LOCK=0
exec nsenter --net=/proc/self/fd/3 systemd-nspawn --quiet --register=no --keep-unit --settings=no --console=read-only \
	--machine=node --hostname="$name" --uuid="$(cat machine-id)" --kill-signal=SIGRTMIN+4 \
	--directory=/run/machine/root --read-only --link-journal=no --resolv-conf=off --timezone=off \
	--network-namespace-path=/proc/self/fd/3 --capability=CAP_NET_ADMIN --drop-capability=CAP_AUDIT_CONTROL \
	--bind=/run/machine/var:/var --bind=/run/machine/efi:/efi --bind-ro=/run/machine/cmdline:/run/cmdline \
	--bind=/proc:/run/host/proc --bind=/run/machine/disk.raw:/dev/vda ${seed:+"--bind-ro=/run/machine/$seed:/dev/vdb"} \
	${hardware:+"--bind-ro=/run/machine/$hardware:/run/hardware"} \
	/bin/sh -c "$initrd" initrd.sh
