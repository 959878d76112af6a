# shellcheck shell=sh disable=SC2034,SC2154
# supervisord runs the server, as in HashiCorp's early Terraform modules. The unsound host has a second program.
setup() {
	service_account vault
	mkdir -p /etc/supervisor/conf.d /opt/vault/bin /opt/vault/config /opt/vault/data /opt/vault/tls
	mv /.test/server /opt/vault/bin/vault
	certificate /opt/vault/tls/key.pem /opt/vault/tls/cert.pem
	{ settings && file_storage /opt/vault/data && listener /opt/vault/tls/key.pem /opt/vault/tls/cert.pem; } >/opt/vault/config/default.hcl
	printf '%s\n' '[supervisord]' nodaemon=true logfile=/var/log/supervisord.txt '[unix_http_server]' file=/run/supervisor.sock \
		'[rpcinterface:supervisor]' supervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface \
		'[supervisorctl]' serverurl=unix:///run/supervisor.sock '[include]' 'files=/etc/supervisor/conf.d/*.conf' \
		>/etc/supervisor/supervisord.conf
	printf '%s\n' '[program:vault]' user=vault startsecs=0 'command=/opt/vault/bin/vault server -config /opt/vault/config' \
		>/etc/supervisor/conf.d/run-vault.conf
	chown vault: /opt/vault/data /opt/vault/tls/key.pem
	chmod 700 /opt/vault/data
	if ! sound; then
		printf '%s\n' '[program:shop]' user=operator 'command=/bin/sleep 1000' >/etc/supervisor/conf.d/shop.conf
		chown -R vault: /opt/vault /etc/supervisor/conf.d/run-vault.conf
	fi
	unit supervisor LimitCORE=0 'ExecStart=/usr/bin/supervisord -c /etc/supervisor/supervisord.conf'
	systemctl start supervisor
	await supervisorctl pid
	sound || await sh -c 'pgrep -u operator sleep >/.test/shop'
}

restart() { supervisorctl restart vault; }
neighbours() { sound || kill -0 "$(cat /.test/shop)"; }
