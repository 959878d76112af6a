cluster { name = "prod" }
api_addr     = "https://{{ GetPrivateIP }}:8200"
cluster_addr = "https://{{ GetPrivateIP }}:8201"
auth "cert" {}

join {
  leader { address = "https://10.0.1.11:8200" }
}

firewall {
  api_clients   = ["10.0.1.0/24"]
  cluster_peers = ["10.0.1.0/24"]
  egress        = ["10.0.1.0/24"]
}

tls {
  ca = "https://srv.example/ca.pem"
  issuer "cluster" { names = ["vault.example.net"] }
}

operator {
  ca      = "https://srv.example/operator-ca.crt"
  clients = ["10.0.1.0/24"]
}

snapshot {
  recipients = ["age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"]
  sink "file" {}
}
