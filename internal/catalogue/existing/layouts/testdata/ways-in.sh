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

with_iptables() {
	unpack iptables
	for name in iptables iptables-restore iptables-save ip6tables ip6tables-restore ip6tables-save; do
		ln -sf xtables-nft-multi "/usr/sbin/$name"
	done
}

# with_ufw installs ufw, which is then off.
with_ufw() {
	with_iptables
	unpack ufw
	cp /usr/share/ufw/iptables/*.rules /usr/share/ufw/ufw.conf /etc/ufw/
	sed -i '/^IPT_SYSCTL/d' /etc/default/ufw
	ufw logging off
}
