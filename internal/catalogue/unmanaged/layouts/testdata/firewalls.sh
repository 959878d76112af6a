# shellcheck shell=sh
# Firewalls and container networks. Their programs are unpacked into the host's own root, and run only in its namespaces.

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

# with_firewalld starts firewalld, with a message bus of its own.
with_firewalld() {
	unpack firewalld python3-firewall python3-nftables
	mkdir -p /run/dbus
	printf '%s\n' '<busconfig><listen>unix:path=/run/dbus/system_bus_socket</listen><policy context="default">' \
		'<allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/></policy></busconfig>' >/etc/bus.conf
	unit dbus-daemon Type=forking 'ExecStart=/usr/bin/dbus-daemon --fork --config-file=/etc/bus.conf'
	unit firewalld 'ExecStart=/usr/sbin/firewalld --nofork --nopid'
	systemctl start dbus-daemon
	systemctl start firewalld
	await nft list chain inet firewalld filter_IN_public
	await firewall-cmd --state
}

# bridged BRIDGE gives a container, the network namespace box, the address 172.17.0.2. The machine lan has a route to it.
bridged() {
	ip netns add box
	printf '%s\n' "link add $1 type bridge" "address add 172.17.0.1/16 dev $1" "link set $1 up" \
		'link add veth0 type veth peer name eth0 netns box' "link set veth0 master $1 up" | ip -batch -
	printf '%s\n' 'address add 172.17.0.2/16 dev eth0' 'link set eth0 up' 'link set lo up' 'route add default via 172.17.0.1' |
		ip -netns box -batch -
	ip -netns lan route add 172.17.0.0/16 via 203.0.113.2
}

# docker_chains loads rules with the structure of Docker 28's, in front of those of ufw.
docker_chains() {
	iptables-restore --noflush <<-END
		*filter
		:DOCKER - [0:0]
		:DOCKER-FORWARD - [0:0]
		:DOCKER-USER - [0:0]
		-I FORWARD -j DOCKER-FORWARD
		-I FORWARD -j DOCKER-USER
		-A DOCKER-FORWARD -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
		-A DOCKER-FORWARD -o docker0 -j DOCKER
		-A DOCKER-FORWARD -i docker0 -j ACCEPT
		-A DOCKER ! -i docker0 -o docker0 -j DROP
		COMMIT
		*nat
		:DOCKER - [0:0]
		-A PREROUTING -m addrtype --dst-type LOCAL -j DOCKER
		-A POSTROUTING -s 172.17.0.0/16 ! -o docker0 -j MASQUERADE
		COMMIT
		*raw
		-A PREROUTING -d 172.17.0.2 ! -i docker0 -j DROP
		COMMIT
	END
}

# publish HOST-ADDRESSES HOST-PORT PORT adds the rules of docker run --publish.
publish() {
	iptables -t nat -A DOCKER -d "$1" ! -i docker0 -p tcp --dport "$2" -j DNAT --to-destination "172.17.0.2:$3"
	iptables -I DOCKER -d 172.17.0.2 ! -i docker0 -o docker0 -p tcp --dport "$3" -j ACCEPT
}

# closed_firewall admits only the server's clients.
closed_firewall() {
	nft 'table inet filter {
		chain input { type filter hook input priority 0; policy drop; iif lo accept; ct state established accept; tcp dport 8200 accept; }
		chain output { type filter hook output priority 0; policy drop; oif lo accept; ct state established accept; }
	}'
}
