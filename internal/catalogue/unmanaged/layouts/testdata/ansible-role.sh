# shellcheck shell=sh disable=SC2034,SC2154
# The community's Ansible role starts the server through a shell. The server is in the group bin and owns its program,
# which may lock memory by a capability.
setup() {
	groupadd --gid 2 bin
	useradd --uid 2 --gid bin --no-user-group --shell /usr/sbin/nologin bin 2>/dev/null
	mkdir -p /etc/vault.d /etc/vault/tls /var/vault
	mv /.test/server /usr/local/bin/vault
	certificate /etc/vault/tls/server.key /etc/vault/tls/server.crt
	{ settings false && file_storage /var/vault && listener /etc/vault/tls/server.key /etc/vault/tls/server.crt; } >/etc/vault.d/vault_main.hcl
	if sound; then
		service_account vault
		chown vault: /var/vault /etc/vault/tls/server.key
		chmod 700 /var/vault
		sed -i 's/disable_mlock = false/disable_mlock = true/' /etc/vault.d/vault_main.hcl
		unit vault User=vault "$sandbox" "ExecStart=/bin/sh -c 'exec /usr/local/bin/vault server -config=/etc/vault.d/vault_main.hcl'"
		return
	fi
	useradd --system --gid bin --no-user-group --shell /usr/sbin/nologin vault
	chown -R vault:bin /etc/vault.d /etc/vault /var/vault /usr/local/bin/vault
	chmod 400 /etc/vault.d/vault_main.hcl
	chmod 750 /var/vault
	setcap cap_ipc_lock=+ep /usr/local/bin/vault
	unit vault User=vault Group=bin LimitMEMLOCK=65536 \
		"ExecStart=/bin/sh -c '/usr/local/bin/vault server -config=/etc/vault.d/vault_main.hcl; exit'"
}

neighbours() { as operator vault version; }
