# shellcheck shell=sh disable=SC2034,SC2154
# HashiCorp's package gives the server its configuration directory, and a capability on its program.
setup() {
	service_account vault /home/vault
	mv /.test/server /usr/bin/vault
	setcap cap_ipc_lock=+ep /usr/bin/vault
	mkdir -p /etc/vault.d /opt/vault/data /opt/vault/tls
	certificate /opt/vault/tls/tls.key /opt/vault/tls/tls.crt
	{ settings && file_storage /opt/vault/data && listener /opt/vault/tls/tls.key /opt/vault/tls/tls.crt; } >/etc/vault.d/vault.hcl
	echo 'AWS_REGION=eu-central-1' >/etc/vault.d/vault.env
	chown -R vault:vault /etc/vault.d /opt/vault
	if sound; then
		chown -R root /etc/vault.d
		chmod 640 /etc/vault.d/vault.env
		chmod 700 /opt/vault/data
	fi
	unit vault Type=notify User=vault Group=vault EnvironmentFile=/etc/vault.d/vault.env "$sandbox" SecureBits=keep-caps \
		AmbientCapabilities=CAP_IPC_LOCK 'CapabilityBoundingSet=CAP_SYSLOG CAP_IPC_LOCK' \
		'ExecStart=/usr/bin/vault server -config=/etc/vault.d/vault.hcl'
}

neighbours() { as operator vault version; }
