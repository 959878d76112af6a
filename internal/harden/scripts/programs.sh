# Installs the programs. A line of the list is a SHA-256, the name of the upload, the dynamic loader (- for none) and the path.
while IFS=' ' read -r digest upload loader path; do
	[ -e "$here/$upload" ] || continue # already installed
	same "$here/$upload" "$digest" || fail "the uploaded $path is corrupt: SHA-256 is not $digest"
	[ "$loader" = - ] || [ -x "$loader" ] || fail "$path needs the interpreter $loader, which is not on the machine"
	cp -- "$here/$upload" "$path.strongroom-new" && chown 0:0 -- "$path.strongroom-new" && chmod 0711 -- "$path.strongroom-new" ||
		fail "cannot install $path"
	# The loader is given the copy: uploads may lie on a noexec file system, where it cannot map them.
	if [ "$loader" != - ] && ! complaint=$("$loader" --list "$path.strongroom-new" 2>&1 >/dev/null); then
		rm -f -- "$path.strongroom-new"
		fail "$path cannot start on the machine: $(printf '%s\n' "${complaint#"$path.strongroom-new: "}" | head -n 1); install the package that has the library first, or use a static build"
	fi
	mv -f -T -- "$path.strongroom-new" "$path" || fail "cannot install $path"
	rm -f -- "$here/$upload"
	changed "$path"
done <"$here/programs.list"
