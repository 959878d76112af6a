backend "consul" {
  address       = "127.0.0.1:8500"
  path          = "vault/"
  token         = "SECRET-consul"
  redirect_addr = "https://10.0.4.11"
}

listener "tcp" {
  address         = "0.0.0.0:443"
  tls_cert_file   = "/var/lib/tls/vault.pem"
  tls_key_file    = "/var/lib/tls/vault.key"
  tls_min_version = "tls12"
}
