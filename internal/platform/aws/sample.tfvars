# These values stand in for those of the first apply, so that up can check node.hcl before it creates anything.

tls_secret = "arn:aws:secretsmanager:eu-central-1:123456789012:secret:sample-tls-AbCdEf"

cloud = {
  auth           = "aws"
  auto_join      = "provider=aws tag_key=strongroom tag_value=sample"
  peers          = ["192.0.2.0/24"]
  load_balancers = ["192.0.2.0/24"]
  store          = { type = "s3", options = { bucket = "sample", region = "eu-central-1" } }
  secrets        = { type = "aws_secrets_manager", prefix = "sample/", options = { region = "eu-central-1" } }
  max_bytes      = 16384

  blocks = <<-EOT
    seal "awskms" {
      region     = "eu-central-1"
      kms_key_id = "sample"
    }

    retire "aws" {
      group = "sample"
      hook  = "sample"
    }
  EOT
}
