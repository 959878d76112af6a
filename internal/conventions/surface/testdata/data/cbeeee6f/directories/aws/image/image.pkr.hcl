# The image of the nodes. After an edit, "imagebuild up" bakes it and rolls it out. Comments and mirrors do not count as edits.
# docs/reference/builder.md describes the attributes, and docs/reference/directory-image.md how to bake by hand.

packer {
  required_version = ">= 1.12.0"
  required_plugins {
    strongroom = {
      source  = "github.com/strongroom/strongroom"
      version = ">= 0.1.0"
    }
  }
}

# up sets this variable.
variable "image_version" {
  type    = string
  default = "0-by-hand"
}

data "strongroom-release" "server" {
  product = "vault"
  # up pins an exact version here, and "up --update" takes its patch releases. Edit it for any other release.
  version = "~> 2.0"
}

source "strongroom-image" "node" {
  image_name       = "strongroom-vault"
  image_version    = var.image_version
  profile          = "vault/cloud"
  formats          = ["raw"]
  output_directory = "${path.root}/../out/image"

  # The lock pins every package and program. Commit it. "up --update" takes Debian's fixes.
  lock_file = "${path.root}/strongroom.lock"
  packages  = []

  vault {
    binary = data.strongroom-release.server.path
    sha256 = data.strongroom-release.server.sha256
  }

  # "imagebuild controls" lists all parameters.
  parameters = {
    ntp_source  = "server 169.254.169.123 prefer iburst"
    secure_boot = "on"
  }

  # This key signs the baseline and the files of the image.
  signing {
    key = "${path.root}/../keys/signing.key.age"
  }

  # The firmware starts only kernels that this key has signed.
  secure_boot {
    key         = "${path.root}/../keys/secure-boot.key.age"
    certificate = "${path.root}/../keys/secure-boot.pem"
  }
}

build {
  sources = ["source.strongroom-image.node"]

  # The nodes trust the cluster's CA, and the operators' CA for the operator's API.
  provisioner "file" {
    content     = file("../keys/ca.pem")
    destination = "/etc/ssl/certs/vault-ca.pem"
  }
  provisioner "file" {
    content     = file("../keys/operator-ca.crt")
    destination = "/etc/ssl/operator-ca.pem"
  }
  provisioner "shell" {
    inline = ["chmod 644 /etc/ssl/certs/vault-ca.pem /etc/ssl/operator-ca.pem"]
  }
}
