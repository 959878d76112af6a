# shellcheck shell=sh disable=SC2034,SC2154
# A host without a server. Each test gives it another firewall or other settings of sshd.
setup() { :; }
restart() { :; }
begin() { :; }

person() {
	useradd --create-home --shell /bin/sh "$1"
	give_password "$1"
}

# input POLICY RULE... loads a chain of nftables.
input() {
	policy=$1 && shift
	printf '%s\n' 'table inet filter { chain input {' "type filter hook input priority 0; policy $policy;" "$@" '}' '}' | nft -f -
}

# only RULE... replaces all rules by a chain that admits replies, neighbour discovery and what the rules accept.
only() {
	nft flush ruleset
	input drop 'iif lo accept' 'ct state established accept' 'meta l4proto ipv6-icmp accept' "$@"
}

# ssh_socket NAME PORT FLAGS lets systemd start sshd for each connection, instead of the daemon.
ssh_socket() {
	systemctl stop ssh
	printf '%s\n' '[Socket]' "ListenStream=$2" Accept=yes >"/etc/systemd/system/$1.socket"
	echo "OPTIONS=\"$3\"" >"/etc/$1.env"
	# shellcheck disable=SC2016
	unit "$1@" "EnvironmentFile=/etc/$1.env" 'ExecStart=-/usr/sbin/sshd -i $OPTIONS' StandardInput=socket StandardOutput=socket \
		StandardError=null
	systemctl start "$1.socket"
}

# session AGENT WORKER starts stand-ins for a service and for its program that runs the shell of a person.
session() {
	cp /usr/bin/dash "/usr/local/bin/$1"
	cp /usr/bin/dash "/usr/local/bin/$2"
	echo "$2 -c 'setpriv --reuid operator sh -c \"sleep 1000; :\"; :'; :" >/srv/session
	unit "$1" "ExecStart=/usr/local/bin/$1 /srv/session"
	systemctl start "$1"
	await pgrep -u operator sleep
}
