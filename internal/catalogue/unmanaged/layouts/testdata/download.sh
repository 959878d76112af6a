#!/bin/sh
# Downloads the packages that a directory lacks. Arguments: the directory, and the names of the packages.
set -eu
mkdir -p "$1"
cd "$1"
shift
missing=
for package; do
	ls "$package"_*.deb >/dev/null 2>&1 || missing="$missing $package"
done
[ -n "$missing" ] || exit 0

# An interrupted download leaves no package in the directory itself.
work=$(mktemp -d -p "$PWD")
trap 'rm -rf "$work"' EXIT
cd "$work"

# The machine's own lists of packages may be missing or outdated, and stay as they are.
mkdir -p lists/partial cache
apt() { apt-get -qq -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work/cache" "$@"; }
apt update || echo 'Not every source of packages could be read.' >&2
# shellcheck disable=SC2086
apt download $missing
mv ./*.deb ..
