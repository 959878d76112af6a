cluster { name = "prod-eu1" }
api_addr     = "https://{{ GetPrivateIP }}:8200"
cluster_addr = "https://{{ GetPrivateIP }}:8201"
memory_lock  = "off"

join {
  leader { address = "https://vault-1.example.net:8200" }
  leader {
    address     = "https://10.1.2.7:8200"
    server_name = "vault-2.example.net"
    ca          = "credential:strongroom.leader.ca"
  }
  auto_join   = "provider=aws tag_key=strongroom tag_value=prod-eu1"
  srv         = "_vault._tcp.example.net"
  server_name = "vault.example.net"
}

seal "transit" {
  address  = "https://10.3.0.9:8200"
  key_name = "unseal"
  token    = "credential:strongroom.seal.token"
  ca       = "credential:strongroom.seal.ca"
}

tls {
  cert = "https://pki.example.net/nodes/prod-eu1.pem"
  key  = "https://pki.example.net/nodes/prod-eu1.key"
  ca   = "credential:strongroom.tls.ca"
}

auth "cert" {}

telemetry {
  statsd_address = "10.3.0.5:8125"
  basic_auth     = { prometheus = "credential:strongroom.metrics.bcrypt" }
}

audit "socket" { address = "10.3.0.6:601" }

recovery {
  recipients = ["age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr"]
  deliver_to = ["node", "https://10.3.0.7/strongroom/recovery/"]
}

snapshot {
  recipients = ["age1mzl23z83037m3mv3l7uvjnwjzc37j53yenl833232ax458x0vvpsqqp3gr"]
  every      = "6h"
  sink "file" {}
  sink "s3" {
    bucket = "backup"
    region = "eu-central-1"
    prefix = "vault/prod-eu1/"
  }
}

retire "aws" {
  group = "vault-prod-eu1"
  hook  = "strongroom"
}

firewall {
  api_clients    = ["10.0.0.0/8", "2001:db8::/32"]
  cluster_peers  = ["10.1.2.0/24"]
  monitoring     = ["10.9.0.5"]
  load_balancers = []
  egress         = ["10.3.0.0/16"]
}
