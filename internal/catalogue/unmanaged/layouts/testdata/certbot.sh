# shellcheck shell=sh disable=SC2034,SC2154
# certbot keeps its keys behind links, in directories that are closed. The unsound server runs as root for that reason,
# and a mail server reads another key through its group.
account=$(if sound; then echo vault; else echo root; fi)

setup() {
	base=/etc/letsencrypt
	mv /.test/server /usr/local/bin/vault
	mkdir -p /etc/vault /var/lib/vault
	for name in vault mail; do
		mkdir -p "$base/live/$name.example.net" "$base/archive/$name.example.net"
		certificate "$base/archive/$name.example.net/privkey1.pem" "$base/archive/$name.example.net/fullchain1.pem"
		for file in privkey fullchain; do
			ln -s "../../archive/$name.example.net/${file}1.pem" "$base/live/$name.example.net/$file.pem"
		done
	done
	service_account mail
	chmod 700 "$base/live" "$base/archive" /var/lib/vault
	chgrp mail "$base/live" "$base/archive" "$base/archive/mail.example.net/privkey1.pem"
	chmod g+rX "$base/live" "$base/archive" "$base/archive/mail.example.net/privkey1.pem"
	live=$base/live/vault.example.net
	{ settings && raft_storage /var/lib/vault && listener "$live/privkey.pem" "$live/fullchain.pem"; } >/etc/vault/config.hcl
	chmod 600 /etc/vault/config.hcl
	if sound; then
		service_account vault
		chown vault: /var/lib/vault
		setfacl -m u:vault:x "$base/live" "$base/archive"
		setfacl -m u:vault:r "$live/privkey.pem" /etc/vault/config.hcl
	fi
	unit vault "User=$account" "$(if sound; then echo "$sandbox"; fi)" 'ExecStart=/usr/local/bin/vault server -config=/etc/vault/config.hcl'
}

neighbours() {
	as mail test -r /etc/letsencrypt/live/mail.example.net/privkey.pem &&
		! as vault test -r /etc/letsencrypt/live/mail.example.net/privkey.pem 2>/dev/null
}
