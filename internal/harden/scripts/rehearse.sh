# Rehearses the shutdown and verifies the result: runs the activation on an overlay in memory over each disk, and then
# hostcheck. The machine itself is not changed.
if [ "${1:-}" != inside ]; then
	unshare --mount --pid --fork sh "$0" inside
	result=$?
	rmdir /run/strongroom-rehearsal 2>/dev/null
	exit "$result"
fi

base=/run/strongroom-rehearsal
tree=$base/tree
mkdir -p "$base" && mount -t tmpfs -o mode=0700,size=75% strongroom "$base" && mkdir "$tree" || fail 'cannot mount a file system in memory'
mount -t proc proc /proc || fail 'cannot mount /proc'
modprobe overlay 2>/dev/null

number=0
cp /proc/self/mounts "$base/mounts"
while read -r _ point type _; do
	# Spaces and other special characters are escaped in octal.
	point=$(printf '%b' "$(printf %s "$point" | sed 's/\\\([0-7]\{3\}\)/\\0\1/g')")
	case $type in
	ext2 | ext3 | ext4 | xfs | btrfs | f2fs)
		number=$((number + 1))
		mkdir "$base/upper$number" "$base/work$number" &&
			mount -t overlay -o "lowerdir=$point,upperdir=$base/upper$number,workdir=$base/work$number" strongroom "$tree$point" ||
			fail "cannot mount an overlay on $point ($type)"
		;;
	vfat) mount --bind -o ro "$point" "$tree$point" || fail "cannot mount an overlay on $point ($type)" ;;
	esac
done <"$base/mounts"
[ -x "$tree/bin/sh" ] || fail 'unsupported root file system, want ext2, ext3, ext4, xfs, btrfs or f2fs'

mount -t tmpfs -o mode=0755 strongroom "$tree/run" && mount -t tmpfs -o mode=1777 strongroom "$tree/tmp" &&
	mount --rbind /dev "$tree/dev" && mount -t proc proc "$tree/proc" || fail 'cannot mount /run, /tmp, /dev and /proc for the rehearsal'
mkdir "$tree/run/strongroom-activation" && cp "$here/activate.sh" "$here/late.tar" "$here/late.list" "$tree/run/strongroom-activation/" || fail 'cannot copy the activation'
chroot "$tree" /bin/sh /run/strongroom-activation/activate.sh rehearsal </dev/null || fail 'the activation failed in the rehearsal: set PACKER_LOG=1 to see its output'
umount "$tree/proc" && umount --recursive --lazy "$tree/dev" && umount "$tree/tmp" && umount --lazy "$tree/run" || fail 'cannot unmount /run, /tmp, /dev and /proc after the rehearsal'

# The shutdown deletes these directories, but their blocks could still be read from an image of the disk. Show them to hostcheck, so
# that the control leaked-secrets-absent finds secrets in them.
before=/run/strongroom-before
home=$(awk -F: -v name="$BUILD_USER" '$1 == name { print $6 }' /etc/passwd)
for dir in "$home" /var/lib/cloud /tmp /var/tmp; do
	case $dir in
	/ | /root | '') continue ;; # not deleted
	esac
	[ -d "$dir" ] || continue
	mkdir -p "$tree$before$dir" && mount --bind "$dir" "$tree$before$dir" && mount -o remount,bind,ro "$tree$before$dir" || fail "cannot show $dir to the verification"
done

/usr/bin/hostcheck verify --stage image --root "$tree" --format json >"$here/report.json" 2>"$here/verify.err"
report "verified=$?"
sed 's/^/strongroom: hostcheck=/' "$here/verify.err"
