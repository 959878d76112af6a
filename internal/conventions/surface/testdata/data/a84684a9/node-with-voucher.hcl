
cluster {
  name = "test"
}
api_addr     = "https://node.example:8200"
cluster_addr = "https://{{ GetPrivateIP }}:8201"
firewall {
  monitoring = ["192.0.2.7"]
}

operator {
  clients = ["192.0.2.9"]
  revoked = ["00:AB:cd"]
}

# An admin has signed the lines above: eyJjaGFpbiI6IlkyaGhhVzQ9Iiwic2lnbmF0dXJlIjoiYzJsbmJtVmsifQ==
