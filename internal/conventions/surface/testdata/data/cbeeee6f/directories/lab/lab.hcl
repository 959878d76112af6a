# The machines of this cluster, and their node.hcl. After a change, run: imagebuild up .
# To add a machine, copy the last machine block. To remove a machine, delete its block.

image      = "out/image"
seed_key   = "keys/seed.key.age"
cluster_ca = "keys"

credentials = [
  "strongroom.tls.ca=keys/ca.pem",
  "strongroom.operator.ca=keys/operator-ca.crt",
]

# The lab's network is isolated. Machines have addresses in 10.0.2.64/26, and this computer appears as 10.0.2.2.
# The disks and the TPMs are files in lab.state, so the lab is no place for real secrets.

# Only the installer of a physical machine uses this setting.
disk = "size:1GiB-64TiB"

# This is the part of node.hcl that all nodes share.
node {
  cluster { name = "prod" }

  firewall {
    # The administrators' computers must stay in api_clients and in monitoring. Add Prometheus to monitoring.
    api_clients   = ["10.0.2.0/24", "10.0.2.2"]
    monitoring    = ["10.0.2.2"]
    cluster_peers = ["10.0.2.0/24"]

    # List what secrets engines and auth methods connect to, such as "db.example.net:5432".
    egress        = []
    strict_egress = true

    hide_uninitialised = true
  }

  # Administrators and key holders reach the nodes from here.
  operator { clients = ["10.0.2.2"] }

  # Each node makes its own key, and renews its certificate at the cluster. keys/node-names.txt limits the names.
  tls {
    issuer "cluster" { names = ["vault.lab"] }
  }
  auth "cert" {}

  join {
    leader { address = "https://10.0.2.65:8200" }
    leader { address = "https://10.0.2.66:8200" }
    leader { address = "https://10.0.2.67:8200" }
  }

  # The backups are encrypted to keys/backup.key.age.
  snapshot {
    recipients = ["age1d3q0jlqa65xggsz2tgfs376shhr68fslea8xntwkxtkcerjjvgzs8za6m6"]
    every      = "6h"
    keep_for   = "30d"
    keep_most  = 28
    sink "file" {
      # When the disk is nearly full, the oldest archives are deleted early.
      make_room = true
    }
  }

  # If a TPM fails, keys/recovery.key.age opens the encrypted disk.
  recovery {
    recipients = ["age13e4w08lr58ey529mxmtlu25364h6q2n2y5qq9j0wtqwz20t3hf7qjcq6vk"]
    deliver_to = ["node"]
  }
}

machine "prod-1" {
  mac = "52:54:00:00:01:01"
  node {
    api_addr     = "https://10.0.2.65:8200"
    cluster_addr = "https://10.0.2.65:8201"
    network {
      hostname    = "prod-1"
      ntp_servers = ["10.0.2.2"]
      nameservers { addresses = ["10.0.2.2"] }
      ethernet "main" {
        match { macaddress = "52:54:00:00:01:01" }
        addresses = ["10.0.2.65/24"]
        route {
          to  = "default"
          via = "10.0.2.2"
        }
      }
    }

    # This block counts only for the first start. Later, imagebuild rekey changes the key holders.
    bootstrap {
      here      = true
      threshold = 2
      nodes     = ["vault.lab"]
      share "alice" { age = "age1fhm2qruaxpr8hhwj772jszrndy470scnjtsr6j4slkugd3kj4yssl96kqy" }
      share "bob" { age = "age1u4mafz6a9z56rc5vhn2jaccqv5st3fttmxl3q5nsvsqsws920saqs7k5u6" }
      provisioner { age = "age1fhm2qruaxpr8hhwj772jszrndy470scnjtsr6j4slkugd3kj4yssl96kqy" }
      login "admins" {
        policy = "admin"
        names  = ["*.admins.strongroom.invalid"]
      }
      login "break-glass" {
        policy = "break-glass"
        names  = ["*.break-glass.strongroom.invalid"]
      }
    }
  }
}

machine "prod-2" {
  mac = "52:54:00:00:01:02"
  node {
    api_addr     = "https://10.0.2.66:8200"
    cluster_addr = "https://10.0.2.66:8201"
    network {
      hostname    = "prod-2"
      ntp_servers = ["10.0.2.2"]
      nameservers { addresses = ["10.0.2.2"] }
      ethernet "main" {
        match { macaddress = "52:54:00:00:01:02" }
        addresses = ["10.0.2.66/24"]
        route {
          to  = "default"
          via = "10.0.2.2"
        }
      }
    }
  }
}

machine "prod-3" {
  mac = "52:54:00:00:01:03"
  node {
    api_addr     = "https://10.0.2.67:8200"
    cluster_addr = "https://10.0.2.67:8201"
    network {
      hostname    = "prod-3"
      ntp_servers = ["10.0.2.2"]
      nameservers { addresses = ["10.0.2.2"] }
      ethernet "main" {
        match { macaddress = "52:54:00:00:01:03" }
        addresses = ["10.0.2.67/24"]
        route {
          to  = "default"
          via = "10.0.2.2"
        }
      }
    }
  }
}
