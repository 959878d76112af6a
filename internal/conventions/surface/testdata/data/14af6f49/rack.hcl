# rack.hcl
image    = "out/image"
seed_key = "seed.key"
disk     = "size:900GB-1TB"

credentials = ["strongroom.tls.ca=ca.crt", "strongroom.operator.ca=operators/operator-ca.crt"]

bmc {
  username = "strongroom"
  password = "env:BMC_PASSWORD"
  ca       = "bmc-ca.crt"
}

node { # what every node.hcl contains
  cluster { name = "prod-eu1" }
  auth "cert" {}
  operator { clients = ["10.1.0.5"] }
  join {
    leader { address = "https://vault-1.example.net:8200" }
    leader { address = "https://vault-2.example.net:8200" }
  }
  firewall {
    api_clients   = ["10.1.0.0/16"]
    cluster_peers = ["10.1.2.0/24"]
  }
}

machine "vault-1" {
  mac         = "3c:ec:ef:00:00:01"
  credentials = ["secrets/vault-1"] # contains strongroom.tls.crt and strongroom.tls.key
  bmc { address = "bmc-1.example.net" }
  node {
    api_addr     = "https://vault-1.example.net:8200"
    cluster_addr = "https://vault-1.example.net:8201"
  }
}

machine "vault-2" {
  mac          = "3c:ec:ef:00:00:02"
  disk         = "id:nvme-SAMSUNG_MZVL2512HCJQ-00B00_S675NX0T123456"
  install_from = ["10.1.2.12"]
  credentials  = ["secrets/vault-2"]
  bmc {
    address     = "10.9.0.12"
    password    = "file:secrets/bmc-2"
    fingerprint = "sha256:5f1c0d6b8e2a47c3915b7d04e6f8a2c1b3d5e7f90a1b2c3d4e5f60718293a4b5"
  }
  node {
    api_addr     = "https://vault-2.example.net:8200"
    cluster_addr = "https://vault-2.example.net:8201"
  }
}
