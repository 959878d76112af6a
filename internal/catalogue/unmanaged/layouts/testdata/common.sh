# shellcheck shell=sh
# What all layouts share. A layout defines setup, and may replace restart, neighbours and these variables.
export VAULT_ADDR=https://127.0.0.1:8200 VAULT_SKIP_VERIFY=1
logs=/var/log/vault
account=vault
initialise=yes

sound() { [ "$VARIANT" = sound ]; }
restart() { systemctl restart vault; }
# neighbours succeeds while the other users of the host have what they had.
neighbours() { :; }
as() { user=$1 && shift && setpriv --reuid "$user" --regid "$(id -g "$user")" --init-groups "$@"; }

await() {
	for _ in $(seq 1200); do
		"$@" >/dev/null 2>&1 && return
		sleep .1
	done
	echo "gave up waiting for: $*" >&2
	return 1
}

# api METHOD PATH [BODY] keeps the token off the command line.
api() {
	curl --silent --show-error --fail --insecure --max-time 60 --config /.test/curl --request "$1" ${3:+--data "$3"} "$VAULT_ADDR/v1/$2"
}

service_account() { useradd --system --user-group --home-dir "${2:-/nonexistent}" --shell /usr/sbin/nologin "$1"; }

# certificate KEY CERTIFICATE [NAMES] makes a key that only root can read.
certificate() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=vault \
		-addext "${3:-subjectAltName=DNS:vault.example.net}" -keyout "$1" -out "$2" 2>/dev/null
}

# listener KEY CERTIFICATE [LINE...]
listener() {
	printf 'listener "tcp" {\n  address       = "%s"\n  tls_key_file  = "%s"\n  tls_cert_file = "%s"\n' "${address:-0.0.0.0:8200}" "$1" "$2"
	shift 2
	for line; do echo "  $line"; done
	echo '}'
}

file_storage() {
	if $ONLY_RAFT; then raft_storage "$1"; else printf 'storage "file" {\n  path = "%s"\n}\n' "$1"; fi
}

raft_storage() {
	printf 'storage "raft" {\n  path = "%s"\n  performance_multiplier = 1\n}\n' "$1"
	echo 'cluster_addr = "https://127.0.0.1:8201"'
}

# settings prints the top level of a configuration.
settings() {
	echo 'api_addr = "https://vault.example.net:8200"'
	echo "disable_mlock = ${1:-true}"
}

# unit NAME LINE... writes a service.
unit() {
	name=$1 && shift
	printf '%s\n' '[Service]' StandardOutput=file:/var/log/server.txt "$@" >"/etc/systemd/system/$name.service"
	systemctl daemon-reload
}

sandbox='ProtectSystem=full
ProtectHome=read-only
PrivateTmp=yes
PrivateDevices=yes
NoNewPrivileges=yes
LimitCORE=0'

# unpack PACKAGE... puts the files of Debian's packages on the host.
unpack() {
	for package; do dpkg-deb --fsys-tarfile "/.test/${package}_"*.deb | tar -x --keep-directory-symlink -C /; done
}

# networks connects the host to two other machines, which are network namespaces: lan on eth1, and vpn on wg0.
networks() {
	connect lan eth1 203.0.113 2001:db8:1:
	connect vpn wg0 100.64.0 2001:db8:2:
}

# connect MACHINE INTERFACE IPV4-PREFIX IPV6-PREFIX gives the host the addresses that end in 2, and the machine 3 and 4.
connect() {
	ip netns add "$1"
	printf '%s\n' "link add $2 type veth peer name eth0 netns $1" "address add $3.2/24 dev $2" \
		"address add $4:2/64 dev $2 nodad" "link set $2 up" | ip -batch -
	printf '%s\n' "address add $3.3/24 dev eth0" "address add $3.4/24 dev eth0" "address add $4:3/64 dev eth0 nodad" \
		'link set eth0 up' | ip -netns "$1" -batch -
}

# openssh starts sshd with its defaults and PAM. The operator has a password and a key.
openssh() {
	unpack openssh-server libwrap0
	service_account sshd
	mkdir -p /etc/ssh /etc/pam.d /run/sshd /.test/keys
	echo 'passwd: files' >/etc/nsswitch.conf
	printf '%s required pam_unix.so\n' auth account session | sed '1s/$/ nodelay/' >/etc/pam.d/sshd
	printf '%s\n' '#!/bin/sh' 'echo secret' | install /dev/stdin /.test/askpass
	ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
	give_password operator
	give_key operator
	# shellcheck disable=SC2016
	unit ssh Type=notify 'ExecStart=/usr/sbin/sshd -D' 'ExecReload=/bin/kill -HUP $MAINPID'
	sshd_config 'PasswordAuthentication yes'
}

# sshd_config LINE... starts sshd with these settings.
sshd_config() {
	printf '%s\n' 'HostKey /etc/ssh/ssh_host_ed25519_key' 'UsePAM yes' "$@" >/etc/ssh/sshd_config
	systemctl restart ssh
}

give_password() { usermod --password "$(openssl passwd -1 secret)" "$1"; }

give_key() {
	ssh-keygen -q -t ed25519 -N '' -f "/.test/keys/$1"
	home=$(getent passwd "$1" | cut -d: -f6)
	install -d -o "$1" -m 700 "$home/.ssh"
	install -o "$1" -m 600 "/.test/keys/$1.pub" "$home/.ssh/authorized_keys"
}

# logs_in MACHINE ADDRESS ACCOUNT OPTION... offers the account's key, if it has one, and its password.
logs_in() {
	machine=$1 target=$3@$2 key=/.test/keys/$3 && shift 3
	SSH_ASKPASS=/.test/askpass SSH_ASKPASS_REQUIRE=force nsenter "--net=/run/netns/$machine" ssh -F none -i "$key" \
		-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o KexAlgorithms=curve25519-sha256 \
		-o NumberOfPasswordPrompts=1 "$@" "$target" true </dev/null 2>/dev/null
}

# prepare gives every host a person. A sound host gets a firewall and a rule for its audit logs, and an unsound host gets
# SSH and other machines that connect to it.
prepare() {
	await systemctl is-active multi-user.target
	: >/.test/curl
	useradd --create-home --groups users --shell /bin/bash operator
	if ! sound; then
		networks
		openssh
		return
	fi
	closed_firewall
	printf '%s\n' "$logs/*.log {" ' postrotate' "  pkill -HUP -f '^[^ ]*(vault|bao) server'" ' endscript' '}' >/etc/logrotate.d/audit
}

unseal() {
	await api GET sys/seal-status
	[ "$initialise" = yes ] || return 0
	api PUT sys/unseal "{\"key\": \"$(cat /.test/key)\"}" >/dev/null
	await api GET sys/mounts
}

# begin initialises the server, and enables two audit devices.
begin() {
	await api GET sys/seal-status
	[ "$initialise" = yes ] || return 0
	made=$(api PUT sys/init '{"secret_shares": 1, "secret_threshold": 1}')
	echo "$made" | sed 's/.*"keys":\["\([^"]*\)".*/\1/' >/.test/key
	echo "$made" | sed 's/.*"root_token":"\([^"]*\)".*/\1/' >/.test/token
	echo "header = \"X-Vault-Token: $(cat /.test/token)\"" >/.test/curl
	unseal
	[ -d "$logs" ] || install -d -o "$account" -m 750 "$logs"
	for device in first second; do
		api PUT "sys/audit/$device" "{\"type\": \"file\", \"options\": {\"file_path\": \"$logs/$device.log\"}}"
	done
}

server_id() { pgrep -f '^[^ ]*(vault|bao) server'; }

# rotate rotates the logs as logrotate does each day. The same process must then audit to a new file.
rotate() {
	before=$(server_id)
	logrotate --force /etc/logrotate.conf
	if [ "$initialise" = yes ]; then
		test -s "$logs/first.log.1"
		await audits
	fi
	api GET sys/seal-status >/dev/null
	test "$(server_id)" = "$before"
}

audits() { api GET sys/mounts && test -s "$logs/first.log"; }

# shows FILE LINE... covers a file of the kernel on this host. The real setting belongs to the whole machine.
shows() {
	file=$1 cover=$(mktemp) && shift
	printf '%s\n' "$@" >"$cover"
	mount --bind "$cover" "$file"
}

# in_sysfs DIRECTORY FILE TEXT covers a directory of /sys with one that contains only this file.
in_sysfs() {
	mount -t tmpfs none "/sys/$1"
	echo "$3" | install -D -m 444 /dev/stdin "/sys/$1/$2"
}
