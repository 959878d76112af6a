# shellcheck shell=sh disable=SC2034,SC2154
# HAProxy runs in front of the server. On the sound host it passes TLS through with the PROXY protocol. On the unsound
# host it ends TLS itself, and needs the listener without TLS to stay as it is.
setup() {
	service_account vault
	service_account haproxy
	mv /.test/server /usr/local/bin/vault
	mkdir -p /etc/vault.d /etc/haproxy /var/lib/vault
	certificate /etc/vault.d/tls.key /etc/vault.d/tls.crt
	chown vault: /var/lib/vault /etc/vault.d/tls.key
	chmod 700 /var/lib/vault
	{ settings && file_storage /var/lib/vault; } >/etc/vault.d/vault.hcl
	if sound; then
		{
			listener /etc/vault.d/tls.key /etc/vault.d/tls.crt
			address=127.0.0.1:8300 listener /etc/vault.d/tls.key /etc/vault.d/tls.crt 'proxy_protocol_behavior = "use_always"'
		} >>/etc/vault.d/vault.hcl
		front='bind :8443' back='send-proxy-v2'
	else
		{
			printf 'listener "tcp" {\n  address = "127.0.0.1:8300"\n  tls_disable = true\n}\n'
			listener /etc/vault.d/tls.key /etc/vault.d/tls.crt 'tls_min_version = "tls10"'
		} >>/etc/vault.d/vault.hcl
		cat /etc/vault.d/tls.crt /etc/vault.d/tls.key | install -o haproxy -m 600 /dev/stdin /etc/haproxy/vault.pem
		front='bind :8443 ssl crt /etc/haproxy/vault.pem' back=''
	fi
	printf '%s\n' 'global' ' maxconn 50' 'listen vault' " $front" " server local 127.0.0.1:8300 $back" ' timeout client 1m' \
		' timeout server 1m' ' timeout connect 1m' >/etc/haproxy/haproxy.cfg
	unit haproxy User=haproxy 'ExecStart=/usr/sbin/haproxy -db -f /etc/haproxy/haproxy.cfg'
	systemctl start haproxy
	unit vault User=vault "$sandbox" 'ExecStart=/usr/local/bin/vault server -config=/etc/vault.d/vault.hcl'
}

neighbours() { curl --silent --show-error --fail --insecure https://127.0.0.1:8443/v1/sys/health; }
