# Common functions. Each script begins with the variables from the builder, followed by this file. Plain POSIX sh, because a
# machine may not have bash.
set -u
umask 022
LC_ALL=C
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export LC_ALL PATH
here=$(dirname -- "$0")
cd /

# Output for the builder: report KEY=VALUE, changed WHAT, and problem REASON for an error.
report() { printf 'strongroom: %s\n' "$*"; }
changed() { report "changed=$*"; }
problem() { report "problem=$*"; }
fail() {
	problem "$*"
	exit 1
}

# installed_debian PACKAGE: succeeds if the package is installed and configured.
installed_debian() { [ "$(dpkg-query --show --showformat='${db:Status-Abbrev}' "$1" 2>/dev/null)" = 'ii ' ]; }
installed_rhel() { rpm --quiet --query "$1" 2>/dev/null; }
installed() { "installed_$FAMILY" "$1"; }

# replace FILE: atomically replaces the content of a file with standard input, and keeps mode, owner and label.
replace() {
	cp -a -- "$1" "$1.strongroom-new" && cat >"$1.strongroom-new" && mv -f -T -- "$1.strongroom-new" "$1"
}

# same FILE DIGEST: succeeds if the file has that SHA-256.
same() { [ "$(sha256sum 2>/dev/null <"$1" | cut -d ' ' -f 1)" = "$2" ]; }

# place TAR LIST: installs files and links from an archive, each atomically, and creates the directories in the list. A line of
# the list is a type (d, f or l), a mode, an owner, a group and a path.
place() {
	staging=$(mktemp -d /var/tmp/strongroom-staging.XXXXXXXXXX) || return 1
	tar --extract --preserve-permissions --numeric-owner --same-owner --touch --directory="$staging" --file="$1" || return 1
	while IFS=' ' read -r type mode uid gid path; do
		if [ "$type" = d ]; then
			mkdir -p -- "$path" && chown "$uid:$gid" -- "$path" && chmod "$mode" -- "$path" || return 1
		else
			[ -d "${path%/*}/" ] || mkdir -p -- "${path%/*}/" || return 1
			# Without --preserve=context, so that the file does not get the SELinux label of the staging directory.
			cp --no-dereference --preserve=mode,ownership,timestamps -- "$staging$path" "$path.strongroom-new" && mv -f -T -- "$path.strongroom-new" "$path" || return 1
		fi
		changed "$path"
	done <"$2"
	rm -rf -- "$staging"
}

# stale_initramfs succeeds if an initramfs is older than the list of blocked kernel modules.
stale_initramfs() {
	for image in /boot/initrd.img-* /boot/initramfs-*; do
		case $image in
		*rescue* | *kdump* | *\* | *.bak | *.old* | *.dpkg*) continue ;;
		esac
		[ -n "$(find /usr/lib/modprobe.d -name '*-strongroom-*' -newer "$image")" ] && return 0
	done
	return 1
}

# quiet_services COMMAND...: runs a package manager without letting packages start or stop services.
quiet_services() {
	if [ "$FAMILY" != debian ]; then
		"$@"
		return
	fi
	policy=/usr/sbin/policy-rc.d
	# Keep the machine's own file, but not one that an interrupted run has left.
	if [ -e "$policy" ] && ! grep -q strongroom-harden "$policy"; then
		mv -f -- "$policy" "$policy.strongroom-saved" || return 1
	fi
	printf '#!/bin/sh\n# strongroom-harden\nexit 101\n' >"$policy" && chmod 0755 "$policy" || return 1
	"$@"
	result=$?
	if [ -e "$policy.strongroom-saved" ]; then
		mv -f -- "$policy.strongroom-saved" "$policy"
	else
		rm -f -- "$policy"
	fi
	return "$result"
}
