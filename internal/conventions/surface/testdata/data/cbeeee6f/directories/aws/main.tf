# The cluster. After an edit, "imagebuild up" applies this file, and replaces the machines if their node.hcl has changed.
# docs/reference/modules.md describes further arguments. up reads this file too, so write names and sizes as plain values.

terraform {
  required_version = ">= 1.10"

  # up creates this store, and keeps its notes there too. Never change it.
  backend "s3" {
    region       = "eu-central-1"
    bucket       = "prod-up-zpiled4ngjsu"
    key          = "terraform.tfstate"
    use_lockfile = true
  }
}

# Choose the login with AWS_PROFILE, which up uses too.
provider "aws" {
  region              = "eu-central-1"
  allowed_account_ids = ["123456789012"]
}

# up sets this variable, in out/cloud/up.tfvars.json.
variable "up" {
  type = object({ image = string, tls_secret = string, bootstrap = bool, restore = bool })
}

module "vault" {
  source = "./out/modules/aws" # up unpacks the module of its release

  # The two names cannot change later.
  name       = "prod"
  hostname   = "vault.example.net"
  node_count = 3 # 3, 5, 7 or 9

  # Another type or disk applies to new machines. "up --replace-machine MACHINE" starts one.
  disk_size     = 50
  instance_type = "m7i.large"
  image_id      = var.up.image

  subnet_ids = ["subnet-0aaaaaaa", "subnet-0bbbbbbb", "subnet-0ccccccc"]
  clients    = ["192.0.2.0/24"]
  operators  = ["192.0.2.5"] # administrators and key holders
  monitoring = []            # Prometheus

  # The nodes connect only to what they need, and to entries such as "db.example.net:5432".
  strict_egress = true
  egress        = []

  backup            = { every = "6h", keep_for = "30d" }
  backup_recipients = ["age17kjxkvxuysc5qgjfsr6zlwx6k0gntpz8ngdmprxm387tydf72gjs48kf38"]

  # A new machine starts with a shared certificate, and then gets its own from the cluster.
  cluster_issuer   = true
  tls_secret       = var.up.tls_secret
  operator_ca      = "file:/etc/ssl/operator-ca.pem"
  operator_revoked = [] # serial numbers

  # These arguments apply to the first start only. "imagebuild rekey" changes the holders later.
  threshold = 2
  key_holders = {
    "alice" = "age1fhm2qruaxpr8hhwj772jszrndy470scnjtsr6j4slkugd3kj4yssl96kqy"
    "bob"   = "age1u4mafz6a9z56rc5vhn2jaccqv5st3fttmxl3q5nsvsqsws920saqs7k5u6"
  }
  provisioner         = "age1fhm2qruaxpr8hhwj772jszrndy470scnjtsr6j4slkugd3kj4yssl96kqy"
  admins              = ["*.admins.strongroom.invalid"]
  break_glass         = ["*.break-glass.strongroom.invalid"]
  keep_shares_on_node = true

  hide_uninitialised = true
  bootstrap          = var.up.bootstrap
  restore            = var.up.restore
}

# up reads this output. It contains no secret, and is marked only to keep the plans short.
output "vault" {
  value     = module.vault
  sensitive = true
}
