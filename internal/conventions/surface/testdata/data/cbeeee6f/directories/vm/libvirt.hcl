# The machines of this cluster, and their node.hcl. After a change, run: imagebuild up .
# To add a machine, copy the last machine block. To remove a machine, delete its block.

image      = "out/image"
seed_key   = "keys/seed.key.age"
cluster_ca = "keys"

credentials = [
  "strongroom.tls.ca=keys/ca.pem",
  "strongroom.operator.ca=keys/operator-ca.crt",
]

# libvirt keeps the state of a TPM unencrypted in /var/lib/libvirt/swtpm. Whoever has that state and the disk can open
# the encrypted partitions.

# Only the installer of a physical machine uses this setting.
disk = "size:1GiB-64TiB"

# This is the part of node.hcl that all nodes share.
node {
  cluster { name = "prod" }

  firewall {
    # The administrators' computers must stay in api_clients and in monitoring. Add Prometheus to monitoring.
    api_clients   = ["192.0.2.0/24", "192.0.2.5"]
    monitoring    = ["192.0.2.5"]
    cluster_peers = ["192.0.2.0/24"]

    # List what secrets engines and auth methods connect to, such as "db.example.net:5432".
    egress        = []
    strict_egress = true

    hide_uninitialised = true
  }

  # Administrators and key holders reach the nodes from here.
  operator { clients = ["192.0.2.5"] }

  # Each node makes its own key, and renews its certificate at the cluster. keys/node-names.txt limits the names.
  tls {
    issuer "cluster" { names = ["vault.example.net"] }
  }
  auth "cert" {}

  join {
    leader { address = "https://192.0.2.11:8200" }
    leader { address = "https://192.0.2.12:8200" }
    leader { address = "https://192.0.2.13:8200" }
  }

  # The backups are encrypted to keys/backup.key.age.
  snapshot {
    recipients = ["age1s43a0l97yss7g4umz08lnty8w96wypulhtnlagd0dhghgkwz946qgvtdsy"]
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
    recipients = ["age1guu5uymkfflavsa7nvsvrwc0ynf6nstfqftp98f3pxrhdxmfp48q8rpnww"]
    deliver_to = ["node"]
  }
}

machine "prod-1" {
  mac = "52:54:00:06:2b:01"
  node {
    api_addr     = "https://192.0.2.11:8200"
    cluster_addr = "https://192.0.2.11:8201"
    network {
      hostname    = "prod-1"
      ntp_servers = ["192.0.2.1"]
      nameservers { addresses = ["192.0.2.1"] }
      ethernet "main" {
        match { macaddress = "52:54:00:06:2b:01" }
        addresses = ["192.0.2.11/24"]
        route {
          to  = "default"
          via = "192.0.2.1"
        }
      }
    }

    # This block counts only for the first start. Later, imagebuild rekey changes the key holders.
    bootstrap {
      here      = true
      threshold = 2
      nodes     = ["vault.example.net"]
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
  mac = "52:54:00:06:2b:02"
  node {
    api_addr     = "https://192.0.2.12:8200"
    cluster_addr = "https://192.0.2.12:8201"
    network {
      hostname    = "prod-2"
      ntp_servers = ["192.0.2.1"]
      nameservers { addresses = ["192.0.2.1"] }
      ethernet "main" {
        match { macaddress = "52:54:00:06:2b:02" }
        addresses = ["192.0.2.12/24"]
        route {
          to  = "default"
          via = "192.0.2.1"
        }
      }
    }
  }
}

machine "prod-3" {
  mac = "52:54:00:06:2b:03"
  node {
    api_addr     = "https://192.0.2.13:8200"
    cluster_addr = "https://192.0.2.13:8201"
    network {
      hostname    = "prod-3"
      ntp_servers = ["192.0.2.1"]
      nameservers { addresses = ["192.0.2.1"] }
      ethernet "main" {
        match { macaddress = "52:54:00:06:2b:03" }
        addresses = ["192.0.2.13/24"]
        route {
          to  = "default"
          via = "192.0.2.1"
        }
      }
    }
  }
}
