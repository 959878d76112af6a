# shellcheck shell=sh disable=SC2034,SC2154
# The storage is Consul: an agent on the sound host, another machine's address without TLS on the unsound one. HAProxy
# stands in for an empty Consul, so the server runs but is never initialised.
initialise=no

setup() {
	service_account vault
	service_account consul
	mv /.test/server /usr/local/bin/vault
	mkdir -p /etc/vault.d /etc/consul.d
	certificate /etc/vault.d/tls.key /etc/vault.d/tls.crt
	chown root:vault /etc/vault.d/tls.key
	chmod 640 /etc/vault.d/tls.key
	storage='address = "127.0.0.1:8500"'
	if ! sound; then
		ip address add 198.51.100.5/32 dev gateway
		storage='address = "consul.example.net:8500"
  token = "7f3b1c52-9d41-4e0a-b6c8-2a5e8d90f317"'
		echo '198.51.100.5 consul.example.net' >>/etc/hosts
		chgrp consul /etc/vault.d/tls.key # The agent uses the server's key.
		usermod --append --groups consul vault
	fi
	{
		settings
		listener /etc/vault.d/tls.key /etc/vault.d/tls.crt
		printf 'storage "consul" {\n  %s\n  disable_registration = "true"\n}\n' "$storage"
	} >/etc/vault.d/vault.hcl
	printf '%s\n' 'global' ' maxconn 50' 'frontend consul' ' mode http' ' bind :8500' ' timeout client 1m' \
		' http-request return status 404 content-type text/plain string none hdr X-Consul-Index 1 hdr X-Consul-LastContact 0' \
		>/etc/consul.d/agent.cfg
	install -m 755 /usr/sbin/haproxy /usr/local/bin/consul
	unit consul User=consul 'ExecStart=/usr/local/bin/consul -db -f /etc/consul.d/agent.cfg'
	systemctl start consul
	unit vault User=vault "$sandbox" 'ExecStart=/usr/local/bin/vault server -config=/etc/vault.d'
}

neighbours() { systemctl is-active consul && { sound || as consul test -r /etc/vault.d/tls.key; }; }
