name              = "vault-prod-eu1"
hostname          = "vault.example.net"
clients           = ["10.0.0.0/8"]
monitoring        = ["10.9.0.0/24"]
pki_address       = "https://pki.example.net:8200"
admins            = ["*.admins.example.net"]
break_glass       = ["*.glass.example.net"]
provisioner       = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"
backup_recipients = ["age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"]
key_holders = {
  alice = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"
  bob   = "age1lggyhqrw2nlhcxprm67z43rta597azn8gknawjehu9d9dl0jq3yqqvfafg"
  carol = "age1u4mafz6a9z56rc5vhn2jaccqv5st3fttmxl3q5nsvsqsws920saqs7k5u6"
}
cloud = {
  auth           = "aws"
  auto_join      = "provider=aws tag_key=strongroom tag_value=vault-prod-eu1"
  blocks         = "seal \"awskms\" {\n  region = \"eu-central-1\"\n  kms_key_id = \"key\"\n}"
  peers          = ["10.1.0.0/24"]
  load_balancers = ["10.1.0.0/24"]
  store          = { type = "s3", options = { bucket = "backups", region = "eu-central-1" } }
  secrets        = { type = "aws_secrets_manager", prefix = "vault/", options = { region = "eu-central-1" } }
  max_bytes      = 16384
}
