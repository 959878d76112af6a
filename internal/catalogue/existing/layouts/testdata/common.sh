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

# prepare gives every host a person, and a sound host a firewall and a rule for its audit logs.
prepare() {
	await systemctl is-active multi-user.target
	: >/.test/curl
	useradd --create-home --groups users --shell /bin/bash operator
	sound || return 0
	nft 'table inet filter {
		chain input { type filter hook input priority 0; policy drop; iif lo accept; ct state established accept; tcp dport 8200 accept; }
		chain output { type filter hook output priority 0; policy drop; oif lo accept; ct state established accept; }
	}'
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
