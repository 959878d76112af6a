# shellcheck shell=sh disable=SC2034,SC2154
# The names and paths of OpenBao's package. The program is Vault's under OpenBao's name, so that this runs everywhere;
# internal/platform/lab/imagelab/stockdebian tests OpenBao itself.
logs=/var/log/openbao
account=openbao

setup() {
	service_account openbao
	mv /.test/server /usr/bin/bao
	mkdir -p /etc/openbao /opt/openbao/data /opt/openbao/tls
	certificate /opt/openbao/tls/tls.key /opt/openbao/tls/tls.crt
	{ settings && raft_storage /opt/openbao/data && listener /opt/openbao/tls/tls.key /opt/openbao/tls/tls.crt; } >/etc/openbao/openbao.hcl
	chown -R openbao:openbao /etc/openbao /opt/openbao
	chmod 700 /etc/openbao
	chmod 600 /etc/openbao/openbao.hcl
	if sound; then
		chown -R root /etc/openbao
		chmod -R g+rX /etc/openbao
		chmod 750 /opt/openbao/data
	fi
	unit openbao User=openbao Group=openbao "$sandbox" 'ExecStart=/usr/bin/bao server -config=/etc/openbao/openbao.hcl'
}

restart() { systemctl restart openbao; }
