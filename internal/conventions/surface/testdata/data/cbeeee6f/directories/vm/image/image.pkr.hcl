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
  profile          = "vault/vm"
  formats          = ["raw", "qcow2"]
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
    data_encryption = "tpm"
    secure_boot     = "on"
    seed_wait       = "20"
    seed_keys       = file("../keys/seed.pub")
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

  # The TPM unlocks the data only for images that this key has signed.
  pcr_policy {
    key = "${path.root}/../keys/pcr-policy.key.age"
  }

  # Nodes are upgraded in place, and fall back if the new image fails.
  slots {}
}

build {
  sources = ["source.strongroom-image.node"]
}
