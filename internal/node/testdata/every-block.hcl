cluster {
  name = "prod-eu1"
}
api_addr     = "https://vault-1.example.net:8200"
cluster_addr = "https://10.1.2.3:8201"
virtual_ips  = ["10.0.0.9"]
memory_lock  = "off"
on_drift     = "stop"
moved_from   = "aws i-0123456789abcdef0"

firewall {
  api_clients    = ["10.0.0.0/8", "2001:db8::/32"]
  cluster_peers  = ["10.1.2.0/24"]
  monitoring     = ["10.9.0.5"]
  load_balancers = ["10.8.0.0/24"]
  log_receivers  = ["10.7.0.1"]
  acme_servers   = ["10.3.0.7"]
  egress         = ["10.3.0.0/16"]
}

join {
  leader {
    address     = "https://10.1.2.4:8200"
    server_name = "vault-2.example.net"
    ca          = "credential:strongroom.leader.ca"
  }
  leader {
    address = "https://10.1.2.5:8200"
  }
  auto_join   = "provider=aws tag_key=strongroom tag_value=prod"
  srv         = "_vault._tcp.example.net"
  scheme      = "https"
  port        = "18200"
  server_name = "vault.example.net"
}

raft {
  performance_multiplier = "5"
}

seal "transit" {
  address         = "https://10.3.0.9:8200"
  key_name        = "unseal"
  mount_path      = "keys/"
  namespace       = "infra"
  token           = "credential:strongroom.seal.token"
  disable_renewal = true
  key_id_prefix   = "2026"
  ca              = "credential:strongroom.seal.ca"
  client_cert     = "credential:strongroom.seal.client.crt"
  client_key      = "credential:strongroom.seal.client.key"
  server_name     = "transit.example.net"
}

license {
  key     = "credential:strongroom.license"
  edition = "standard"
  add_ons = "kmip"
}

tls {
  ca = "file:/etc/strongroom/ca.pem"
  issuer "vault" {
    address   = "https://10.3.0.8:8200"
    mount     = "pki/nodes"
    role      = "node"
    namespace = "infra"
    ttl       = "720h"
    names     = ["vault.example.net"]
    auth "aws" {
      role         = "nodes"
      mount        = "machines"
      region       = "eu-central-1"
      header_value = "pki.example.net"
    }
  }
}

auth "cert" {
  mount = "nodes"
  role  = "agent"
}

telemetry {
  statsd_address   = "10.3.0.5:8125"
  dogstatsd_addr   = "10.3.0.5:8126"
  dogstatsd_tags   = ["env:prod"]
  disable_hostname = false
  metrics_prefix   = "strongroom"
  basic_auth       = { prometheus = "credential:strongroom.metrics.bcrypt" }
  client_ca        = "credential:strongroom.metrics.ca"
  otlp_endpoint    = "https://10.3.0.6:4318"
  otlp_ca          = "file:/etc/strongroom/otlp.pem"
}

audit "file" {
  format               = "json"
  hmac_accessor        = false
  elide_list_responses = true
}
audit "syslog" {
  facility = "LOCAL0"
}
audit "socket" {
  address       = "10.3.0.6:601"
  socket_type   = "udp"
  write_timeout = "5s"
}

logs {
  receiver = "https://10.7.0.1:19532"
  ca       = "credential:strongroom.logs.ca"
}

recovery {
  recipients = ["age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"]
  deliver_to = ["node", "https://10.3.0.4/keys/"]
}

snapshot {
  recipients = ["age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"]
  every      = "24h"
  keep_for   = "2160h"
  keep_least = "3"
  keep_most  = "90"
  role       = "backup"
  token      = "credential:strongroom.snapshot.token"
  sink "file" {
    directory = "/var/lib/hostcheck/snapshots/volume"
  }
  sink "s3" {
    bucket        = "backup"
    region        = "eu-central-1"
    prefix        = "vault/prod/"
    endpoint      = "https://10.3.0.3:9000"
    path_style    = true
    storage_class = "STANDARD_IA"
    access_key    = "credential:strongroom.snapshot.access"
    secret_key    = "credential:strongroom.snapshot.secret"
    session_token = "credential:strongroom.snapshot.session"
  }
  sink "gcs" {
    bucket = "backup"
  }
  sink "azblob" {
    account         = "backups"
    container       = "vault"
    endpoint_suffix = "blob.core.chinacloudapi.cn"
    client_id       = "01234567-89ab-cdef-0123-456789abcdef"
  }
}

retire "aws" {
  group    = "vault"
  hook     = "retire"
  endpoint = "https://10.3.0.2"
}
retire "shutdown" {
}

bootstrap {
  here      = false
  threshold = "2"
  nodes     = ["*.nodes.example.net"]
  replaces  = ["unknown"]
  lock_store "s3" {
    bucket = "start"
  }
  share "first" {
    age = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"
    sink "transit" {
      address = "https://10.3.0.9:8200"
      key     = "shares"
      token   = "credential:strongroom.bootstrap.sink-2"
      path    = "/var/lib/hostcheck/bootstrap/first/share.json"
    }
  }
  share "second" {
    age = "age1lggyhqrw2nlhcxprm67z43rta597azn8gknawjehu9d9dl0jq3yqqvfafg"
    sink "vault" {
      address     = "https://10.3.0.9:8200"
      mount       = "kv"
      namespace   = "infra"
      path        = "strongroom/second"
      token       = "credential:strongroom.bootstrap.sink-1"
      server_name = "kv.example.net"
      ca          = "credential:strongroom.seal.ca"
    }
  }
  login "admins" {
    policy = "admin"
    names  = ["*.admins.example.net"]
    ca     = "file:/etc/strongroom/people.pem"
  }
  login "glass" {
    policy = "break-glass"
    names  = ["*.glass.example.net"]
  }
  provisioner {
    age  = "age1wv2ang5u5c4clhxa9ykhe7lartlnxnkcuwfa05cq5fsn6vtsavwqefxl75"
    ttl  = "48h"
    wrap = "168h"
    sink "aws_secrets_manager" {
      name     = "vault/provisioner"
      region   = "us-east-1"
      endpoint = "https://secretsmanager-fips.us-east-1.amazonaws.com"
    }
  }
  autopilot {
    cleanup_dead_servers               = true
    min_quorum                         = "5"
    dead_server_last_contact_threshold = "72h"
  }
}
