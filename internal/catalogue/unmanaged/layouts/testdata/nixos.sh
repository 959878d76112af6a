# shellcheck shell=sh disable=SC2034,SC2154
# NixOS keeps the program, its wrapper, the configuration and the units on a file system that is read-only.
setup() {
	service_account vault
	bin=/nix/store/0a-vault/bin
	mkdir -p "$bin" /var/lib/vault /var/lib/keys
	mv /.test/server "$bin/.vault-wrapped"
	# shellcheck disable=SC2016
	printf '#!/bin/bash -e\nexec -a "$0" %s "$@"\n' "$bin/.vault-wrapped" >"$bin/vault"
	chmod 555 "$bin/vault"
	certificate /var/lib/keys/vault.key /var/lib/keys/vault.crt
	{ settings && file_storage /var/lib/vault && listener /var/lib/keys/vault.key /var/lib/keys/vault.crt; } >/nix/store/0b-vault.hcl
	chown vault: /var/lib/vault /var/lib/keys/vault.key
	if sound; then chmod 700 /var/lib/vault; else setfacl -m u:operator:r /var/lib/keys/vault.key; fi
	unit vault User=vault "$(if sound; then echo "$sandbox"; fi)" "ExecStart=$bin/vault server -config /nix/store/0b-vault.hcl"
	chgrp users /nix/store
	chmod 1775 /nix/store
	mount --bind -o ro /nix/store /nix/store
	mount --bind -o ro /etc/systemd/system /etc/systemd/system
}
