# Installs and starts a Vault server as HashiCorp's package does, with its files, modes and owners. The storage is raft, which needs three settings more than
# the package's file storage: the program that the tests build lacks the latter. /tmp/vault is the program.
set -eu
useradd --system --user-group --no-create-home --home-dir /opt/vault --shell /bin/false vault
install -m 755 /tmp/vault /usr/bin/vault
setcap cap_ipc_lock=+ep /usr/bin/vault
rm /tmp/vault
mkdir -p /etc/vault.d /opt/vault/data
install -d -m 700 /opt/vault/tls
cat >/etc/vault.d/vault.hcl <<'END'
ui = true

disable_mlock = true
api_addr      = "https://127.0.0.1:8200"
cluster_addr  = "https://127.0.0.1:8201"

storage "raft" {
  path    = "/opt/vault/data"
  node_id = "plain"
}

listener "tcp" {
  address       = "0.0.0.0:8200"
  tls_cert_file = "/opt/vault/tls/tls.crt"
  tls_key_file  = "/opt/vault/tls/tls.key"
}
END
: >/etc/vault.d/vault.env
openssl req -x509 -newkey rsa:2048 -nodes -sha256 -days 1095 -subj /O=HashiCorp/CN=Vault \
	-keyout /opt/vault/tls/tls.key -out /opt/vault/tls/tls.crt
chmod 600 /opt/vault/tls/*
chown -R vault:vault /etc/vault.d /opt/vault
cat >/usr/lib/systemd/system/vault.service <<'END'
[Unit]
Requires=network-online.target
After=network-online.target
ConditionFileNotEmpty=/etc/vault.d/vault.hcl
StartLimitIntervalSec=60
StartLimitBurst=3

[Service]
Type=notify
EnvironmentFile=/etc/vault.d/vault.env
ExecStart=/usr/bin/vault server -config=/etc/vault.d/vault.hcl
ExecReload=/bin/kill --signal HUP $MAINPID
User=vault
Group=vault
KillMode=process
KillSignal=SIGINT
TimeoutStopSec=30
Restart=on-failure
RestartSec=5
AmbientCapabilities=CAP_IPC_LOCK
CapabilityBoundingSet=CAP_SYSLOG CAP_IPC_LOCK
SecureBits=keep-caps
NoNewPrivileges=yes
PrivateDevices=yes
PrivateTmp=yes
ProtectHome=read-only
ProtectSystem=full
LimitCORE=0
LimitMEMLOCK=infinity
LimitNOFILE=65536

[Install]
WantedBy=multi-user.target
END
systemctl daemon-reload
systemctl enable --now vault.service
