disable_mlock = true
api_addr      = "https://10.0.0.8:8200"
listener "tcp" { address = "0.0.0.0:8200" }
storage "raft" { path = "/data" }

seal "awskms" {
  disabled   = "true"
  kms_key_id = "alias/old"
}

seal "awskms" {
  region     = "us-east-2"
  kms_key_id = "alias/new"
  access_key = "SECRET-id"
  secret_key = "SECRET-key"
}
