# Sets up and hardens a Vault server as somebody does who has read the hardening guide and nothing else. /tmp/vault is the program.
set -eu

# The data has a partition of its own; swap is encrypted with a key that each boot makes anew.
mkfs.ext4 -q /dev/disk/by-id/virtio-data
mkdir /srv/secrets
cat >>/etc/fstab <<'END'
/dev/disk/by-id/virtio-data /srv/secrets ext4 nodev,nosuid,noexec 0 2
/dev/mapper/swap none swap sw 0 0
END
echo 'swap /dev/disk/by-id/virtio-swap /dev/urandom swap,plain,cipher=aes-xts-plain64,size=512' >>/etc/crypttab
systemctl daemon-reload
systemctl start systemd-cryptsetup@swap.service
mount -a
swapon -a

# The program as it comes in the zip, an account, and files that the account can only read.
useradd --system --user-group --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin secrets
install -m 755 /tmp/vault /usr/local/bin/vault
rm /tmp/vault
install -d -m 750 -g secrets /etc/secrets
install -d -m 700 -o secrets -g secrets /srv/secrets/raft /var/log/secrets
cat >/etc/secrets/server.json <<'END'
{
  "ui": false,
  "disable_mlock": true,
  "deny_slash_in_templated_paths": true,
  "api_addr": "https://plain.lab:8200",
  "cluster_addr": "https://plain.lab:8201",
  "storage": {"raft": {"path": "/srv/secrets/raft", "node_id": "plain"}},
  "listener": [
    {"tcp": {"address": ":8200", "tls_cert_file": "/etc/secrets/server.crt", "tls_key_file": "/etc/secrets/server.key", "tls_min_version": "tls13"}}
  ]
}
END

# A certificate of an own CA.
cd /etc/secrets
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj '/CN=Example CA' -keyout /root/ca.key -out /root/ca.crt
openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=plain.lab -addext 'subjectAltName=DNS:plain.lab,IP:127.0.0.1' \
	-keyout server.key -out /root/server.csr
openssl x509 -req -in /root/server.csr -CA /root/ca.crt -CAkey /root/ca.key -days 90 -copy_extensions copy -out server.crt
chgrp secrets ./*
chmod 640 ./*

# The service, confined by systemd and AppArmor.
cat >/etc/apparmor.d/vault-server <<'END'
include <tunables/global>
profile vault-server {
  include <abstractions/base>
  include <abstractions/nameservice>
  include <abstractions/ssl_certs>
  network,
  /usr/local/bin/vault mr,
  /etc/secrets/ r,
  /etc/secrets/* r,
  /srv/secrets/raft/ rw,
  /srv/secrets/raft/** rwk,
  /var/log/secrets/* rw,
  /run/systemd/notify w,
  @{PROC}/** r,
  /sys/** r,
}
END
apparmor_parser --replace /etc/apparmor.d/vault-server
cat >/etc/systemd/system/secrets.service <<'END'
[Unit]
Wants=network-online.target
After=network-online.target apparmor.service
RequiresMountsFor=/srv/secrets

[Service]
Type=notify
User=secrets
ExecStart=/usr/local/bin/vault server -config /etc/secrets/server.json
ExecReload=kill -HUP $MAINPID
Restart=always
KillSignal=SIGINT
AppArmorProfile=vault-server
CapabilityBoundingSet=
NoNewPrivileges=yes
ProtectSystem=strict
ReadWritePaths=/srv/secrets /var/log/secrets
ProtectHome=yes
PrivateTmp=yes
PrivateDevices=yes
LimitNOFILE=100000
LimitCORE=0

[Install]
WantedBy=multi-user.target
END
systemctl daemon-reload
systemctl enable --now secrets.service

# The firewall, in both directions. Outgoing connections are denied last, when the kernel has tracked the one by which this script has come.
ufw allow OpenSSH
ufw allow 8200:8201/tcp
ufw --force enable
ufw allow out 53
ufw allow out 67,123/udp
ufw allow out 8201,6514/tcp
ufw default deny outgoing

# The logs are rotated and sent away.
cat >/etc/logrotate.d/secrets <<'END'
/var/log/secrets/*.log {
  weekly
  rotate 8
  compress
  delaycompress
  postrotate
    systemctl reload secrets.service
  endscript
}
END
echo '*.* action(type="omfwd" target="10.0.2.2" port="6514" protocol="tcp" queue.type="LinkedList")' >/etc/rsyslog.d/90-forward.conf
systemctl restart rsyslog.service

# Logins by key, not as root.
printf '%s\n' 'PermitRootLogin no' 'PasswordAuthentication no' 'KbdInteractiveAuthentication no' 'AllowUsers build' >/etc/ssh/sshd_config.d/10-site.conf
systemctl reload ssh.service
