# Runs Vault in a container as its official image does: by an account of the image, with the configuration and the data in directories of the host. $runtime is
# podman or docker, $options are further options of its command run, and /tmp/vault is the program.
set -eu
mkdir -p /srv/vault/config /srv/vault/file
cat >/srv/vault/config/vault.hcl <<END
ui = true

disable_mlock = $disable_mlock
api_addr      = "https://127.0.0.1:8200"
cluster_addr  = "https://127.0.0.1:8201"

storage "raft" {
  path    = "/vault/file"
  node_id = "plain"
}

listener "tcp" {
  address       = "0.0.0.0:8200"
  tls_cert_file = "/vault/config/tls.crt"
  tls_key_file  = "/vault/config/tls.key"
}
END
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=plain.lab -addext 'subjectAltName=DNS:plain.lab,IP:127.0.0.1' \
	-keyout /srv/vault/config/tls.key -out /srv/vault/config/tls.crt
chown -R 100:1000 /srv/vault

tree=$(mktemp -d -p /var/tmp) # /tmp is in memory
mkdir -p "$tree/bin" "$tree/etc" "$tree/tmp" "$tree/vault/config" "$tree/vault/file" "$tree/vault/logs"
cp /tmp/vault "$tree/bin/vault"
install -D /lib64/ld-linux-x86-64.so.2 "$tree/lib64/ld-linux-x86-64.so.2" # Vault 2 needs the loader, but no library.
install -m 755 /tmp/vault /usr/local/bin/vault # the client
rm /tmp/vault
if [ "$disable_mlock" = false ]; then setcap cap_ipc_lock=+ep "$tree/bin/vault"; fi
echo 'vault:x:100:1000::/home/vault:/sbin/nologin' >"$tree/etc/passwd"
echo 'vault:x:1000:' >"$tree/etc/group"
chown 100:1000 "$tree"/vault/*
tar --create --xattrs --xattrs-include=security.capability --directory="$tree" . | "$runtime" import - localhost/vault:test
rm -r "$tree"
# shellcheck disable=SC2086 # a list
"$runtime" run --detach --name vault $options --ulimit core=0 --user vault --publish 8200:8200 \
	--volume /srv/vault/config:/vault/config --volume /srv/vault/file:/vault/file --volume /vault/logs localhost/vault:test \
	vault server -config=/vault/config -dev-root-token-id= -dev-listen-address=0.0.0.0:8200
# A container that ended would leave the client waiting.
until vault status -address=https://127.0.0.1:8200 -tls-skip-verify >/dev/null || [ $? = 2 ]; do
	"$runtime" inspect --format '{{.State.Status}}' vault | grep -q running || { "$runtime" logs vault; exit 1; }
	sleep 1
done
