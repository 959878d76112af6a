# Installs OpenBao from a package with the content of the project's own: files, modes, owners, scripts and unit. It contains the program /tmp/bao.
set -eu
cd "$(mktemp -d)"
mkdir -p package/DEBIAN package/etc/openbao package/usr/bin package/usr/lib/systemd/system
mv /tmp/bao package/usr/bin/bao
: >package/etc/openbao/openbao.env
cat >package/etc/openbao/openbao.hcl <<'END'
ui = true

storage "file" {
  path = "/opt/openbao/data"
}

listener "tcp" {
  address       = "0.0.0.0:8200"
  tls_cert_file = "/opt/openbao/tls/tls.crt"
  tls_key_file  = "/opt/openbao/tls/tls.key"
}
END
cat >package/usr/lib/systemd/system/openbao.service <<'END'
[Unit]
Requires=network-online.target
After=network-online.target
ConditionFileNotEmpty=/etc/openbao/openbao.hcl
StartLimitIntervalSec=60
StartLimitBurst=3

[Service]
Type=notify
EnvironmentFile=/etc/openbao/openbao.env
ExecStart=/usr/bin/bao server -config=/etc/openbao/openbao.hcl
ExecReload=/bin/kill --signal HUP $MAINPID
User=openbao
Group=openbao
KillMode=process
KillSignal=SIGINT
TimeoutStopSec=30
Restart=on-failure
RestartSec=5
CapabilityBoundingSet=CAP_SYSLOG
SecureBits=keep-caps
NoNewPrivileges=yes
PrivateDevices=yes
PrivateTmp=yes
ProtectHome=read-only
ProtectSystem=full
MemorySwapMax=0

[Install]
WantedBy=multi-user.target
END
cat >package/DEBIAN/control <<'END'
Package: openbao
Version: 2.7.0
Architecture: amd64
Maintainer: test
Depends: openssl
Description: OpenBao
END
printf '%s\n' /etc/openbao/openbao.env /etc/openbao/openbao.hcl /usr/lib/systemd/system/openbao.service >package/DEBIAN/conffiles
cat >package/DEBIAN/preinst <<'END'
#!/bin/sh
id openbao >/dev/null 2>&1 || useradd --system --user-group --shell /bin/false openbao
END
cat >package/DEBIAN/postinst <<'END'
#!/bin/sh
set -eu
mkdir -p /opt/openbao/tls /opt/openbao/data
openssl req -x509 -newkey rsa:4096 -nodes -sha256 -days 1095 -subj /O=OpenBao/CN=OpenBao -keyout /opt/openbao/tls/tls.key -out /opt/openbao/tls/tls.crt
chown -R openbao:openbao /etc/openbao /opt/openbao
chmod 600 /opt/openbao/tls/*
chmod 700 /opt/openbao/tls
systemctl daemon-reload
END
chmod 755 package/DEBIAN/preinst package/DEBIAN/postinst
dpkg-deb --root-owner-group -Znone --build package openbao.deb
dpkg -i openbao.deb
rm -r "$PWD"
systemctl enable --now openbao.service
