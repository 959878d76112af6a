disable_mlock = true
license_path  = "/etc/vault.d/license"
api_addr      = "https://10.0.0.8:8200"
listener "tcp" { address = "0.0.0.0:8200" }
storage "raft" { path = "/data" }

seal "pkcs11" {
  lib            = "/usr/lib/hsm/libcryptoki.so"
  slot           = "0"
  pin            = "SECRET-pin"
  key_label      = "vault-root"
  hmac_key_label = "vault-hmac"
}
