# shellcheck shell=sh disable=SC2034,SC2154
# The Puppet module writes JSON. The program is a link to the directory of its release, beside other people's programs.
setup() {
	service_account vault
	mkdir -p /etc/vault/ssl /opt/vault-1/bin /var/lib/vault
	mv /.test/server /opt/vault-1/bin/vault
	ln -s /opt/vault-1/bin/vault /usr/local/bin/vault
	install -m 755 /bin/true /usr/local/bin/deploy
	certificate /etc/vault/ssl/vault.key /etc/vault/ssl/vault.crt
	cat >/etc/vault/config.json <<-END
		{"listener": {"tcp": {"address": "0.0.0.0:8200",
		   "tls_key_file": "/etc/vault/ssl/vault.key", "tls_cert_file": "/etc/vault/ssl/vault.crt"}},
		 "storage": {"raft": {"path": "/var/lib/vault", "performance_multiplier": "1"}}, "disable_mlock": true,
		 "api_addr": "https://vault.example.net:8200", "cluster_addr": "https://127.0.0.1:8201"}
	END
	chown vault: /var/lib/vault /etc/vault/ssl/vault.key
	chmod 700 /var/lib/vault
	if sound; then
		unit vault User=vault "$sandbox" 'ExecStart=/usr/local/bin/vault server -config=/etc/vault/config.json'
		return
	fi
	chown -R vault: /etc/vault
	chown -R operator: /opt/vault-1
	chown operator:users /etc/vault/ssl/vault.key
	chmod 644 /etc/vault/ssl/vault.key
	chgrp users /usr/local/bin
	chmod 775 /usr/local/bin
	groupadd --system tss
	mknod -m 660 /dev/tpmrm0 c 1 5 # A second /dev/zero stands in for a TPM.
	chgrp tss /dev/tpmrm0
	unit vault User=vault SupplementaryGroups=tss 'ExecStart=/usr/local/bin/vault server -config=/etc/vault/config.json'
}

neighbours() {
	as operator deploy
	sound && return
	as operator touch /usr/local/bin/new
	test -c "/proc/$(server_id)/root/dev/tpmrm0"
}
