disable_mlock = true
api_addr      = "https://10.0.0.8:8200"
listener "tcp" { address = "0.0.0.0:8200" }
storage "raft" { path = "/data" }

seal "alicloudkms" {
  region        = "eu-central-1"
  kms_key_id    = "key-1"
  access_secret = "SECRET-ali"
}
